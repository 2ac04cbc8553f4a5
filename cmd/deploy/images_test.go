package main

import (
	"debug/elf"
	"encoding/binary"
	"io"
	"log"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	memoryregistry "github.com/google/go-containerregistry/pkg/registry"
	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/remote"

	"github.com/grapevine-mesh/grapevine/test/try"
)

func expectError(t *testing.T, err error, want string) {
	t.Helper()
	if want == "" {
		try.Must(t, err)
	} else if err == nil || !strings.Contains(err.Error(), want) {
		t.Fatalf("got the error %v, want %q", err, want)
	}
}

// smallImages returns images for both architectures, whose programs consist of a header and some content.
func smallImages(t *testing.T, content string) images {
	dir := t.TempDir()
	binaries := map[string]string{}
	for architecture, machine := range map[string]elf.Machine{"amd64": elf.EM_X86_64, "arm64": elf.EM_AARCH64} {
		header, err := binary.Append(nil, binary.LittleEndian, elf.Header64{
			Ident:   [elf.EI_NIDENT]byte{0x7f, 'E', 'L', 'F', byte(elf.ELFCLASS64), byte(elf.ELFDATA2LSB), byte(elf.EV_CURRENT)},
			Machine: uint16(machine),
			Version: uint32(elf.EV_CURRENT),
		})
		try.Must(t, err)
		binaries[architecture] = filepath.Join(dir, architecture)
		try.Must(t, os.WriteFile(binaries[architecture], append(header, content...), 0o600))
	}
	built, err := writeImages(dir, "localhost/grapevine", "0.2.0+7.g12345678", binaries)
	try.Must(t, err)
	return built
}

func TestTagFollowsFromTheContent(t *testing.T) {
	first, same, other := smallImages(t, "a").tag, smallImages(t, "a").tag, smallImages(t, "b").tag
	if first != same || first == other {
		t.Errorf("%s, for the same content %s, for other content %s", first, same, other)
	}
	for tag, want := range map[string]bool{first: true, "1": false, "0.2.0": false, "0.2.0-7.g12345678": false} {
		if regexp.MustCompile(builtNames).MatchString("localhost/grapevine:"+tag) != want {
			t.Errorf("make undeploy should remove %s: %t", tag, want)
		}
	}
}

func TestPushHasAllArchitectures(t *testing.T) {
	t.Setenv("HOME", t.TempDir())
	t.Setenv("DOCKER_CONFIG", t.TempDir())
	server := httptest.NewServer(memoryregistry.New(memoryregistry.Logger(log.New(io.Discard, "", 0))))
	defer server.Close()
	r, err := parseRegistry(server.URL)
	try.Must(t, err)
	pushed, err := r.push(t.Context(), smallImages(t, "a"))
	try.Must(t, err)
	for _, architecture := range supportedArchitectures {
		image, err := remote.Image(r.repository.Digest(pushed.digest), remote.WithPlatform(v1.Platform{OS: "linux", Architecture: architecture}))
		try.Must(t, err)
		config, err := image.ConfigFile()
		try.Must(t, err)
		if config.Architecture != architecture {
			t.Errorf("a node with %s gets %s", architecture, config.Architecture)
		}
	}
}

func TestParseRegistry(t *testing.T) {
	for address, want := range map[string]string{
		"registry.example.org/team/":   "registry.example.org/team/grapevine",
		"https://registry.example.org": "registry.example.org/grapevine",
		"http://localhost:5000":        "localhost:5000/grapevine",
	} {
		r, err := parseRegistry(address)
		try.Must(t, err)
		if r.written != want {
			t.Errorf("%s: %s, want %s", address, r.written, want)
		}
	}
	for _, address := range []string{"grapevine", "localhost", "example.org/Team", "example.org/team:1", "me:secret@example.org", "example.org/a,b"} {
		if _, err := parseRegistry(address); err == nil || strings.Contains(err.Error(), "secret") {
			t.Errorf("%s: %v", address, err)
		}
	}
}
