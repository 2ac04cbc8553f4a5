package faults

import (
	"io"
	"log"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-containerregistry/pkg/name"
	"github.com/google/go-containerregistry/pkg/registry"
	"github.com/google/go-containerregistry/pkg/v1/remote"
	"github.com/google/go-containerregistry/pkg/v1/tarball"

	"github.com/grapevine-mesh/grapevine/test/kubeadm"
	"github.com/grapevine-mesh/grapevine/test/real"
	"github.com/grapevine-mesh/grapevine/test/try"
)

// pullSeconds is how long the download of the large image takes.
const pullSeconds = 140

// startRegistry serves the image large:1, as slowly as if it were large.
func (c *cluster) startRegistry(t *testing.T) {
	path, err := real.WritePauseImage(t.Context(), t.TempDir())
	try.Must(t, err)
	image, err := tarball.ImageFromPath(path, nil)
	try.Must(t, err)
	manifest, err := image.Manifest()
	try.Must(t, err)
	layer := manifest.Layers[0]

	images := registry.New(registry.Logger(log.New(io.Discard, "", 0)))
	c.serveAtGateway(t, kubeadm.AppsRegistry, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodGet && strings.HasSuffix(r.URL.Path, layer.Digest.Hex) {
			w = slowWriter{ResponseWriter: w, timePerByte: pullSeconds * time.Second / time.Duration(layer.Size)}
		}
		images.ServeHTTP(w, r)
	}))

	tag, err := name.NewTag(kubeadm.AppsRegistry+"/large:1", name.Insecure)
	try.Must(t, err)
	try.Must(t, remote.Write(tag, image, remote.WithTransport(c.clients[c.first].Transport)))
}

type slowWriter struct {
	http.ResponseWriter
	timePerByte time.Duration
}

func (w slowWriter) Write(data []byte) (written int, err error) {
	for chunk := range slices.Chunk(data, 4096) {
		time.Sleep(time.Duration(len(chunk)) * w.timePerByte)
		n, err := w.ResponseWriter.Write(chunk)
		written += n
		if err != nil {
			return written, err
		}
	}
	return written, nil
}
