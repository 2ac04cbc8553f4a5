package imagefile

import (
	"archive/tar"
	"bytes"
	"io"
	"os"
	"testing"
)

func TestLayerWithLicenses(t *testing.T) {
	const licenses = "../../../LICENSE"
	binary, err := os.Open("imagefile.go") // any file will do
	if err != nil {
		t.Fatal(err)
	}
	defer binary.Close()
	layer, err := newLayer(binary, licenses)
	if err != nil {
		t.Fatal(err)
	}
	files := tar.NewReader(layer.newReader())
	for _, file := range []struct{ name, source string }{{"LICENSES.txt", licenses}, {"grapevine", binary.Name()}} {
		header, err := files.Next()
		if err != nil || header.Name != file.name {
			t.Fatalf("got %+v, %v, want %s", header, err, file.name)
		}
		want, err := os.ReadFile(file.source)
		if err != nil {
			t.Fatal(err)
		}
		if got, err := io.ReadAll(files); err != nil || !bytes.Equal(got, want) {
			t.Errorf("%s differs from %s: %v", file.name, file.source, err)
		}
	}
}
