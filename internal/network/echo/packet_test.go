package echo

import (
	"bytes"
	"encoding/binary"
	"testing"
)

// The format is the one that encoding/binary has for the type.
func TestHeaderFormat(t *testing.T) {
	h := header{Magic: magic, Kind: response, Seq: 3, Session: 1 << 60, Name: [maxName]byte{'n', maxName - 1: '2'}, Arrived: -5, Left: 6, Count: 7}
	packet := make([]byte, minPacket)
	h.write(packet)
	expected, err := binary.Append(nil, binary.BigEndian, h)
	if err != nil || !bytes.Equal(packet[:headerSize], expected) {
		t.Errorf("%v is encoded as %x, not as %x, %v", h, packet[:headerSize], expected, err)
	}
	if got := readHeader(packet); got != h {
		t.Errorf("%v became %v", h, got)
	}
}

func BenchmarkPacket(b *testing.B) {
	keys := fixedKeys(secret)
	b.ReportAllocs()
	for b.Loop() {
		if _, _, ok := keys.decode(header{Kind: requestShort}.encode(minPacket, "node-1", secret)); !ok {
			b.Fatal("the packet is not valid")
		}
	}
}
