package qb

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"testing"

	"golang.org/x/sys/unix"
)

// newRing returns both ends of a ring, and its name.
func newRing(t *testing.T) (writer, reader *ring, name string) {
	name = filepath.Join(t.TempDir(), "ring")
	writer, err := createRing(name, &unix.Ucred{Uid: uint32(os.Geteuid())})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(writer.unmap)
	return writer, &ring{header: writer.header, data: writer.data}, name
}

func TestRing_WrapsAround(t *testing.T) {
	writer, reader, _ := newRing(t)
	for i := range 5 {
		want := bytes.Repeat([]byte{1, 2, byte(i)}, 200001)
		if err := writer.write(want[:7], want[7:]); err != nil {
			t.Fatal(err)
		}
		if err := writer.write(want, nil); !errors.Is(err, errFull) {
			t.Fatalf("the second write returns %v, want %v", err, errFull)
		}
		if got, err := reader.read(); err != nil || !bytes.Equal(got, want) {
			t.Fatalf("message %d is damaged: %v", i, err)
		}
	}
}

func TestRing_SurvivesItsClient(t *testing.T) {
	for _, file := range []string{"-header", "-data"} {
		writer, reader, name := newRing(t)
		if err := errors.Join(writer.write([]byte("x"), nil), os.Truncate(name+file, 0)); err != nil {
			t.Fatal(err)
		}
		if _, err := reader.read(); !errors.Is(err, errTruncated) || writer.write([]byte("x"), nil) == nil {
			t.Errorf("truncated %s: %v", file, err)
		}
	}
	writer, reader, _ := newRing(t)
	for i := range writer.header {
		writer.header[i], writer.data[i] = 0xA1, 0xA1
	}
	if _, err := reader.read(); !errors.Is(err, errCorrupt) || !errors.Is(writer.write(nil, nil), errCorrupt) {
		t.Errorf("overwritten ring: %v", err)
	}
}
