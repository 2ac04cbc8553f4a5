// Package imagefile writes a static binary as a container image. It also builds on systems other than Linux, where
// make deploy may run.
package imagefile

import (
	"archive/tar"
	"bytes"
	"crypto/sha256"
	"debug/elf"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"runtime"
	"strings"
)

// Repository is the name of images that are loaded on the nodes. No registry elsewhere can have it.
const Repository = "localhost/grapevine"

// Tag returns the tag for a version. A tag cannot contain +.
func Tag(version string) string { return strings.ReplaceAll(version, "+", "-") }

// ErrNotStatic is wrapped by the error for a binary that needs libraries, which the image does not have.
var ErrNotStatic = errors.New("needs libraries: build it with CGO_ENABLED=0")

// certificateDirs lets agents in containers trust the authorities that the node trusts, if the root
// directory of the node is mounted at /host. The paths are those of Debian and most others, of Red
// Hat, and of SUSE.
const certificateDirs = "SSL_CERT_DIR=/etc/ssl/certs:/host/etc/ssl/certs:/host/etc/pki/ca-trust/extracted/pem:/host/var/lib/ca-certificates"

// Image is a container image with one static binary, which is /grapevine there.
type Image struct {
	Names    []string // with tags
	Binary   string   // path of the binary
	Licenses string   // path of a file that becomes /LICENSES.txt; may be empty
	Labels   map[string]string
}

// Architecture returns the architecture of the binary, such as "amd64".
func (i Image) Architecture() (string, error) {
	program, err := elf.Open(i.Binary)
	if err != nil {
		return "", fmt.Errorf("reading the binary: %w", err)
	}
	defer program.Close()
	for _, segment := range program.Progs {
		if segment.Type == elf.PT_INTERP { // names the dynamic linker
			return "", fmt.Errorf("no image can be made of %s, which %w", i.Binary, ErrNotStatic)
		}
	}
	switch program.Machine {
	case elf.EM_X86_64:
		return "amd64", nil
	case elf.EM_AARCH64:
		return "arm64", nil
	}
	return runtime.GOARCH, nil
}

// Write writes the image in the format of docker save, for docker load and ctr images import. The
// same binary always gives the same bytes.
func (i Image) Write(w io.Writer) error {
	architecture, err := i.Architecture()
	if err != nil {
		return err
	}
	binary, err := os.Open(i.Binary)
	if err != nil {
		return err
	}
	defer binary.Close()
	layer, err := newLayer(binary, i.Licenses)
	if err != nil {
		return err
	}
	config, err := i.encodeConfig(architecture, layer.digest)
	if err != nil {
		return err
	}
	configName := fmt.Sprintf("%x.json", sha256.Sum256(config))
	manifest, err := json.Marshal([]map[string]any{{
		"Config":   configName,
		"RepoTags": i.Names,
		"Layers":   []string{"layer.tar"},
	}})
	if err != nil {
		return err
	}
	archive := tar.NewWriter(w)
	if err := addFile(archive, "layer.tar", layer.size, layer.newReader()); err != nil {
		return err
	}
	if err := addFile(archive, configName, int64(len(config)), bytes.NewReader(config)); err != nil {
		return err
	}
	if err := addFile(archive, "manifest.json", int64(len(manifest)), bytes.NewReader(manifest)); err != nil {
		return err
	}
	return archive.Close()
}

func (i Image) encodeConfig(architecture, layerDigest string) ([]byte, error) {
	return json.Marshal(map[string]any{
		"architecture": architecture,
		"os":           "linux",
		"config": map[string]any{
			"Entrypoint": []string{"/grapevine"},
			"Cmd":        []string{"agent"},
			"Env":        []string{certificateDirs},
			"Labels":     i.Labels,
		},
		"rootfs": map[string]any{
			"type":     "layers",
			"diff_ids": []string{layerDigest},
		},
	})
}

func addFile(archive *tar.Writer, name string, size int64, content io.Reader) error {
	if err := archive.WriteHeader(&tar.Header{Name: name, Mode: 0o644, Size: size}); err != nil {
		return err
	}
	_, err := io.Copy(archive, content)
	return err
}

// layer is the only layer of an image: a tar file with the binary. It is read from the binary each
// time, because the binary may be large.
type layer struct {
	header     []byte // all that comes before the content of the binary
	binary     io.ReaderAt
	binarySize int64
	padding    []byte // to a whole block, and the two empty blocks at the end of each tar file

	size   int64
	digest string
}

const tarBlockSize = 512

func newLayer(binary *os.File, licenses string) (*layer, error) {
	info, err := binary.Stat()
	if err != nil {
		return nil, err
	}
	size := info.Size()
	var header bytes.Buffer
	files := tar.NewWriter(&header)
	if licenses != "" {
		if err := addLicenses(files, licenses); err != nil {
			return nil, err
		}
	}
	err = files.WriteHeader(&tar.Header{Name: "grapevine", Mode: 0o755, Size: size, Format: tar.FormatUSTAR})
	if err != nil {
		return nil, err
	}
	incompleteBlock := (tarBlockSize - size%tarBlockSize) % tarBlockSize
	l := &layer{
		header:     header.Bytes(),
		binary:     binary,
		binarySize: size,
		padding:    make([]byte, incompleteBlock+2*tarBlockSize),
	}
	hash := sha256.New()
	l.size, err = io.Copy(hash, l.newReader())
	if err != nil {
		return nil, err
	}
	l.digest = fmt.Sprintf("sha256:%x", hash.Sum(nil))
	return l, nil
}

func addLicenses(files *tar.Writer, path string) error {
	text, err := os.ReadFile(path)
	if err != nil {
		return fmt.Errorf("reading the licenses: %w", err)
	}
	return addFile(files, "LICENSES.txt", int64(len(text)), bytes.NewReader(text))
}

func (l *layer) newReader() io.Reader {
	return io.MultiReader(bytes.NewReader(l.header), io.NewSectionReader(l.binary, 0, l.binarySize), bytes.NewReader(l.padding))
}
