package nodefiles

import (
	"io/fs"
	"os"
)

// File is a regular file of the node that is too large to be read as a whole, such as a log.
type File struct {
	Info fs.FileInfo // when it was opened

	files Files
	file  *os.File
}

// Open opens a regular file. The caller closes it.
func (f Files) Open(path string) (*File, error) {
	return Use(f, path, func(local string) (*File, error) {
		file, info, err := openRegular(local, path)
		if err != nil {
			return nil, err
		}
		return &File{Info: info, files: f, file: file}, nil
	})
}

// ReadAt implements io.ReaderAt.
func (f *File) ReadAt(p []byte, offset int64) (int, error) {
	size := len(p)
	content, err := UseLocal(f.files, f.file.Name(), func(string) ([]byte, error) {
		buffer := make([]byte, size) // a read that ends late must not write to p
		length, err := f.file.ReadAt(buffer, offset)
		return buffer[:length], err
	})
	return copy(p, content), err
}

// Close does not wait, because closing a file may hang, too.
func (f *File) Close() {
	go func() { _ = f.file.Close() }()
}
