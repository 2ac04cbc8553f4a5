package journal

import (
	"bytes"
	"compress/gzip"
	"encoding/binary"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"
)

func load(t testing.TB, layout string) []byte {
	t.Helper()
	compressed, err := os.ReadFile("testdata/" + layout + ".journal.gz")
	if err != nil {
		t.Fatal(err)
	}
	reader, err := gzip.NewReader(bytes.NewReader(compressed))
	if err != nil {
		t.Fatal(err)
	}
	content, err := io.ReadAll(reader)
	if err != nil {
		t.Fatal(err)
	}
	return content
}

func TestLastEntriesOfAUnit(t *testing.T) {
	for _, layout := range []string{"compact", "regular"} {
		for _, limit := range []int{3, 30, 100} {
			entries := Last(t.Context(), bytes.NewReader(load(t, layout)), WrittenBy, "kubelet.service", limit)
			if len(entries) != min(limit, 52) || entries[1].Message != strings.Repeat("long ", 200) {
				t.Fatalf("%s, limit %d: %v", layout, limit, entries)
			}
			for i, e := range entries[2:] {
				if e.Message != fmt.Sprint("line ", 50-i) || e.Time.Unix() != int64(1700000050-i) {
					t.Errorf("%s: entry %d is %v", layout, i, e)
				}
			}
		}
	}
}

func TestLZ4(t *testing.T) {
	// Three literals, a copy of nine bytes from three bytes before, and five literals.
	got, err := decodeLZ4(block("\x11\x00\x00\x00\x00\x00\x00\x00\x35abc\x03\x00\x5012345"))
	if string(got) != "abcabcabcabc12345" {
		t.Errorf("%q, %v", got, err)
	}
}

func TestCircularListEnds(t *testing.T) {
	content := load(t, "compact")
	data := bytes.Index(content, []byte("_SYSTEMD_UNIT=containerd")) - dataPayload - 8
	binary.LittleEndian.PutUint64(content[data+dataNextOfField:], uint64(data))
	if entries := Last(t.Context(), bytes.NewReader(content), WrittenBy, "kubelet.service", 10); len(entries) > 0 {
		t.Errorf("found behind the circle: %v", entries)
	}
}

func FuzzDamagedFile(f *testing.F) {
	content := bytes.TrimRight(load(f, "compact"), "\x00")
	objects := bytes.Index(content, []byte("_BOOT_ID="))
	for seed := range uint64(30) {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, seed uint64) {
		random := rand.New(rand.NewPCG(seed, 0))
		damaged := bytes.Clone(content)
		for range 300 {
			damaged[objects+random.IntN(len(content)-objects)] = byte(random.Uint32())
		}
		if entries := Last(t.Context(), bytes.NewReader(damaged), WrittenBy, "kubelet.service", 40); len(entries) > 40 {
			t.Errorf("%d entries", len(entries))
		}
	})
}

// The files have the word "long" 200 and 200,000 times. liblzma has compressed them without a checksum.
func FuzzXZ(f *testing.F) {
	payload := func(stored []byte) string {
		header := make(block, dataPayload)
		header[objectFlags] = xzFlag
		return (&file{payloadAt: dataPayload}).payload(slices.Concat(header, stored))
	}
	for name, want := range map[string]string{"short": strings.Repeat("long ", 200), "huge": ""} {
		stored, err := os.ReadFile("testdata/" + name + ".xz")
		if got := payload(stored); err != nil || got != want {
			f.Errorf("%s: %d bytes, %v", name, len(got), err)
		}
		f.Add(stored)
	}
	f.Fuzz(func(t *testing.T, stored []byte) {
		if size := len(payload(stored)); size > maxObject {
			t.Errorf("%d bytes", size)
		}
	})
}
