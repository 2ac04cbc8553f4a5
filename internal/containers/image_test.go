package containers

import (
	"archive/tar"
	"bytes"
	"crypto/sha256"
	"debug/elf"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/grapevine-mesh/grapevine/test/try"
)

// writeProgram writes an executable file that cannot run, but has everything that an image needs. It
// returns its path.
func writeProgram(t *testing.T, machine elf.Machine, segments ...elf.ProgType) string {
	t.Helper()
	const (
		headerSize  = 64
		segmentSize = 56
	)
	header := elf.Header64{
		Ident:     [elf.EI_NIDENT]byte{0x7f, 'E', 'L', 'F', byte(elf.ELFCLASS64), byte(elf.ELFDATA2LSB), byte(elf.EV_CURRENT)},
		Type:      uint16(elf.ET_EXEC),
		Machine:   uint16(machine),
		Version:   uint32(elf.EV_CURRENT),
		Phoff:     headerSize,
		Ehsize:    headerSize,
		Phentsize: segmentSize,
		Phnum:     uint16(len(segments)),
	}
	var b bytes.Buffer
	try.Must(t, binary.Write(&b, binary.LittleEndian, header))
	for _, segment := range segments {
		try.Must(t, binary.Write(&b, binary.LittleEndian, elf.Prog64{Type: uint32(segment)}))
	}
	path := filepath.Join(t.TempDir(), "grapevine")
	try.Must(t, os.WriteFile(path, b.Bytes(), 0o700))
	return path
}

func TestArchitecture(t *testing.T) {
	for machine, want := range map[elf.Machine]string{elf.EM_X86_64: "amd64", elf.EM_AARCH64: "arm64"} {
		got, err := Image{Binary: writeProgram(t, machine, elf.PT_LOAD)}.Architecture()
		if err != nil || got != want {
			t.Errorf("%s, %v; want %s", got, err, want)
		}
	}
	_, err := Image{Binary: writeProgram(t, elf.EM_X86_64, elf.PT_INTERP, elf.PT_LOAD)}.Architecture()
	expectError(t, err, "which needs libraries: build it with CGO_ENABLED=0")
	if !isNoImage(err) {
		t.Errorf("%T", err)
	}
	_, err = Image{Binary: "/missing"}.Architecture()
	expectError(t, err, "reading the binary: ")
}

// TestWriteImage reads an image as docker load does.
func TestWriteImage(t *testing.T) {
	image := Image{
		Names:  []string{"grapevine:test"},
		Binary: writeProgram(t, elf.EM_AARCH64, elf.PT_LOAD),
		Owner:  &Owner{Name: "run-1"},
	}
	var archive, again bytes.Buffer
	try.Must(t, image.Write(&archive))
	try.Must(t, image.Write(&again))
	if !bytes.Equal(archive.Bytes(), again.Bytes()) {
		t.Error("the same binary has given another image")
	}
	files := readTar(t, archive.Bytes())

	var manifest []struct {
		Config   string
		RepoTags []string
		Layers   []string
	}
	try.Must(t, json.Unmarshal(files["manifest.json"], &manifest))
	if len(manifest) != 1 || !slices.Equal(manifest[0].RepoTags, image.Names) || len(manifest[0].Layers) != 1 {
		t.Fatalf("%+v", manifest)
	}
	var config struct {
		Architecture string
		Config       struct {
			Entrypoint []string
			Labels     map[string]string
		}
		RootFS struct {
			DiffIDs []string `json:"diff_ids"`
		}
	}
	try.Must(t, json.Unmarshal(files[manifest[0].Config], &config))
	layer := files[manifest[0].Layers[0]]
	digest := fmt.Sprintf("sha256:%x", sha256.Sum256(layer))
	if config.Architecture != "arm64" || config.Config.Labels[ownerLabel] != "run-1" || !slices.Equal(config.RootFS.DiffIDs, []string{digest}) {
		t.Errorf("%+v, the digest of the layer is %s", config, digest)
	}
	program, err := os.ReadFile(image.Binary)
	try.Must(t, err)
	inLayer := readTar(t, layer)[strings.TrimPrefix(config.Config.Entrypoint[0], "/")]
	if !bytes.Equal(inLayer, program) {
		t.Errorf("the layer has %d bytes of the program, want %d", len(inLayer), len(program))
	}
}

func readTar(t *testing.T, archive []byte) map[string][]byte {
	t.Helper()
	files := map[string][]byte{}
	reader := tar.NewReader(bytes.NewReader(archive))
	for {
		header, err := reader.Next()
		if errors.Is(err, io.EOF) {
			return files
		}
		try.Must(t, err)
		files[header.Name], err = io.ReadAll(reader)
		try.Must(t, err)
	}
}
