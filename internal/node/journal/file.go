package journal

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"io"

	"github.com/klauspost/compress/s2"
	"github.com/klauspost/compress/zstd"
	"github.com/ulikunitz/xz/lzma"
)

// Offsets in bytes, as systemd's "Journal File Format" specifies them.
const (
	headerFlags          = 12
	headerFieldTable     = 120
	headerFieldTableSize = 128
	headerSize           = 136 // as far as it is needed

	objectFlags  = 1
	objectSize   = 8
	objectHeader = 16

	fieldNextInBucket = 24
	fieldFirstData    = 32
	fieldName         = 40

	dataNextOfField = 32
	dataFirstEntry  = 40
	dataEntryArray  = 48
	dataEntryCount  = 56
	dataPayload     = 64

	entryTime  = 24
	entryItems = 64

	arrayNext  = 16
	arrayItems = 24

	bucketSize = 16
)

type objectType byte

const (
	dataObject  objectType = 1
	fieldObject objectType = 2
	entryObject objectType = 3
	arrayObject objectType = 6
)

const (
	signature   = "LPKSHHRH"
	compactFlag = 16 // in the header: offsets in lists have 32 bits
	xzFlag      = 1  // in an object
	lz4Flag     = 2
	zstdFlag    = 4
)

const (
	maxObject = 64 << 10 // bytes, also after decompression
	// budget limits the work for one file, whose lists may be circular if it is damaged. It is in bytes; each
	// read also costs readCost.
	budget   = 16 << 20
	readCost = 128
	xzCost   = 16 << 10 // for setting up the decoder
)

// block is a part of a file. What is beyond its end reads as zero, which ends every list.
type block []byte

func (b block) from(at uint64) block { return b[min(at, uint64(len(b))):] }

func (b block) number(at, size uint64) uint64 {
	var padded [8]byte
	copy(padded[:size], b.from(at))
	return binary.LittleEndian.Uint64(padded[:])
}

func (b block) uint64(at uint64) uint64 { return b.number(at, 8) }

// file reads the objects of a journal file. What is damaged is treated as absent.
type file struct {
	ctx    context.Context
	reader io.ReaderAt
	spent  uint64 // of the budget
	header block
	zstd   *zstd.Decoder

	offsetSize, entryItemSize, payloadAt uint64
}

func open(ctx context.Context, reader io.ReaderAt) (*file, bool) {
	f := &file{ctx: ctx, reader: reader, offsetSize: 8, entryItemSize: 16, payloadAt: dataPayload}
	f.header = f.read(0, headerSize)
	if f.header.number(headerFlags, 4)&compactFlag != 0 {
		f.offsetSize = 4
		f.entryItemSize = 4
		f.payloadAt += 8
	}
	var err error
	f.zstd, err = zstd.NewReader(nil, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxMemory(maxObject))
	return f, err == nil && bytes.HasPrefix(f.header, []byte(signature))
}

func (f *file) read(offset, size uint64) block {
	size = min(size, maxObject)
	f.spent += size + readCost
	if f.spent > budget || f.ctx.Err() != nil {
		return nil
	}
	b := make(block, size)
	n, _ := f.reader.ReadAt(b, int64(offset))
	return b[:n]
}

// head returns the first bytes of an object, or nil if there is none of this type.
func (f *file) head(offset uint64, want objectType, size uint64) block {
	b := f.read(offset, size)
	if objectType(b.number(0, 1)) != want {
		return nil
	}
	return b
}

func (f *file) object(offset uint64, want objectType) block {
	return f.read(offset, f.head(offset, want, objectHeader).uint64(objectSize))
}

// payload returns the "NAME=value" of a data object. It is empty if that is too large.
func (f *file) payload(data block) string {
	stored := data.from(f.payloadAt)
	var plain []byte
	var err error
	switch data.number(objectFlags, 1) {
	case 0:
		return string(stored)
	case zstdFlag:
		plain, err = f.zstd.DecodeAll(stored, nil)
	case xzFlag:
		plain, err = decodeXZ(stored)
		f.spent += xzCost
	case lz4Flag:
		plain, err = decodeLZ4(stored)
	}
	f.spent += uint64(len(plain))
	if err != nil {
		return ""
	}
	return string(plain)
}

// decodeLZ4 decodes a block that follows its decoded size. It converts it to S2, which saves a library.
func decodeLZ4(stored block) ([]byte, error) {
	size := min(stored.uint64(0), maxObject)
	converted := binary.AppendUvarint(make([]byte, 0, 2*len(stored)+64), size)
	converted, _, err := new(s2.LZ4Converter).ConvertBlock(converted, stored.from(8))
	if err != nil {
		return nil, err
	}
	return s2.Decode(nil, converted)
}

// decodeXZ decodes the only block of a stream. It skips the headers, because a reader of XZ allocates the dictionary
// that they ask for, which may have 4 GiB in a damaged file.
func decodeXZ(stored block) ([]byte, error) {
	const streamHeader = 12
	blockHeader := 4 * (stored.number(streamHeader, 1) + 1)
	reader, err := lzma.Reader2Config{DictCap: maxObject}.NewReader2(bytes.NewReader(stored.from(streamHeader + blockHeader)))
	if err != nil {
		return nil, err
	}
	plain, err := io.ReadAll(io.LimitReader(reader, maxObject+1))
	if len(plain) > maxObject {
		return plain, errors.New("the entry is too large")
	}
	return plain, err
}
