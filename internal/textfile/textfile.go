// Package textfile reads text files as people have them: compressed with bzip2 or gzip, with a byte-order mark, or in UTF-16.
package textfile

import (
	"bufio"
	"bytes"
	"compress/bzip2"
	"compress/gzip"
	"fmt"
	"io"
	"os"

	"github.com/holdfast-ha/holdfast/internal/charset"
)

// Read returns the text of a file as UTF-8. max is the largest size in bytes, also of what a compressed file contains.
func Read(path string, max int64) (string, error) {
	f, err := os.Open(path)
	if err != nil {
		return "", err
	}
	defer f.Close()
	return ReadFrom(f, path, max)
}

// ReadFrom is Read for a file that is open, or a part of another one. name is what errors call it.
func ReadFrom(f io.Reader, name string, max int64) (string, error) {
	in, _, err := Unpacked(f)
	if err != nil {
		return "", fmt.Errorf("read %s: %w", name, err)
	}
	raw, err := io.ReadAll(io.LimitReader(in, max+1))
	switch {
	case err != nil:
		return "", fmt.Errorf("read %s: %w", name, err)
	case int64(len(raw)) > max:
		return "", fmt.Errorf("%s is larger than the limit of %d MB", name, max>>20)
	}
	return charset.Decode(string(raw)), nil
}

// Packed reports whether a file is compressed.
func Packed(path string) (bool, error) {
	f, err := os.Open(path)
	if err != nil {
		return false, err
	}
	defer f.Close()
	_, packed, err := Unpacked(f)
	return packed, err
}

// Unpacked returns what a file contains, and whether it is compressed. The first bytes say that, not the name.
func Unpacked(f io.Reader) (content io.Reader, packed bool, err error) {
	in := bufio.NewReader(f)
	head, err := in.Peek(4)
	if err != nil && err != io.EOF {
		return nil, false, err
	}
	switch {
	case bytes.HasPrefix(head, []byte("BZh")):
		return bzip2.NewReader(in), true, nil
	case bytes.HasPrefix(head, []byte("\x1f\x8b")):
		z, err := gzip.NewReader(in)
		return z, true, err
	case bytes.HasPrefix(head, []byte("\xfd7zX")):
		return nil, true, fmt.Errorf("it is compressed with xz; unpack it first: xz -d")
	}
	return in, false, nil
}
