package kubeadm

import (
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
)

// copySource copies the repository $1 to the directory $2, without what was built. The copies are new files.
const copySource = `mkdir "$2" && tar -C "$1" --exclude=./bin --exclude=./dist -cf - . | tar -C "$2" -xmf -`

// testFiles fails if files of the release are missing or have another version, or if the same source in another place
// gives other files.
func (r release) testFiles(t *testing.T, repository string) {
	const files = `
		dpkg-deb --field grapevine_$VERSION_$ARCH.deb Version
		rpm -qp --queryformat '%{VERSION}\n' grapevine-$VERSION-1.$(uname -m).rpm
		./grapevine-$VERSION-linux-$ARCH --version | grep -o "version $VERSION "
		tar -xOf grapevine-$VERSION-linux-$ARCH-image.tar manifest.json | grep -o "grapevine:$VERSION"
		grep -m1 -o "grapevine@v$VERSION" grapevine-$VERSION-linux-$ARCH.cdx.json
		tar -xOf grapevine-$VERSION.tgz grapevine/Chart.yaml | grep "^version: $VERSION"
		grep -m1 -o "image: .*:$VERSION" kubernetes.yaml
		grep -m1 -o "image: .*:$VERSION" static-pod.yaml
		grep -m1 "^======== github.com/hashicorp/serf@" LICENSES.txt
		dpkg-deb --fsys-tarfile grapevine_$VERSION_$ARCH.deb | tar -xO ./usr/share/doc/grapevine/copyright | cmp - LICENSES.txt
		tar -xOf grapevine-$VERSION-linux-$ARCH-image.tar layer.tar | tar -xO LICENSES.txt | cmp - LICENSES.txt
		dpkg-deb --fsys-tarfile grapevine_$VERSION_$ARCH.deb | tar -xO ./usr/share/man/man1/grapevine.1.gz | gunzip | grep "Grapevine $VERSION"
		for client in darwin-amd64 darwin-arm64 windows-amd64.exe windows-arm64.exe; do grep " grapevine-$VERSION-$client$" SHA256SUMS; done
		grep -m1 "^======== github.com/inconshreveable/mousetrap@" LICENSES.txt
		sha256sum --check --quiet --strict SHA256SUMS`
	check := exec.CommandContext(t.Context(), "/bin/sh", "-exc", strings.NewReplacer("$VERSION", r.version, "$ARCH", runtime.GOARCH).Replace(files))
	check.Dir = r.dir
	if out, err := check.CombinedOutput(); err != nil {
		t.Errorf("%v: %s", err, out)
	}

	source := filepath.Join(t.TempDir(), "source")
	if out, err := exec.CommandContext(t.Context(), "/bin/sh", "-c", copySource, "copy", repository, source).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	copyTools(t, filepath.Join(repository, "bin"), filepath.Join(source, "bin"))
	sums := r.readSums(t)
	if again := buildRelease(t, source, r.version).readSums(t); again != sums {
		t.Errorf("the first build has\n%s\nand the second\n%s", sums, again)
	}
}

func (r release) readSums(t *testing.T) string {
	t.Helper()
	sums, err := os.ReadFile(filepath.Join(r.dir, "SHA256SUMS"))
	if err != nil {
		t.Fatal(err)
	}
	return string(sums)
}
