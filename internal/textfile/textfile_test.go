package textfile

import (
	"bytes"
	"compress/gzip"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/dsnet/compress/bzip2"
)

func write(t *testing.T, data []byte) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(path, data, 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func packed(t *testing.T, text string) map[string][]byte {
	t.Helper()
	var gz, bz bytes.Buffer
	g := gzip.NewWriter(&gz)
	b, err := bzip2.NewWriter(&bz, nil)
	if err != nil {
		t.Fatal(err)
	}
	for _, w := range []interface {
		Write([]byte) (int, error)
		Close() error
	}{g, b} {
		if _, err := w.Write([]byte(text)); err != nil {
			t.Fatal(err)
		}
		if err := w.Close(); err != nil {
			t.Fatal(err)
		}
	}
	return map[string][]byte{"gzip": gz.Bytes(), "bzip2": bz.Bytes(), "plain": []byte(text)}
}

func TestRead_UnpacksAndDecodes(t *testing.T) {
	for name, data := range packed(t, "\xef\xbb\xbf<cib/>") {
		path := write(t, data)
		if text, err := Read(path, 100); err != nil || text != "<cib/>" {
			t.Errorf("%s: %q, %v", name, text, err)
		}
		if is, err := Packed(path); err != nil || is != (name != "plain") {
			t.Errorf("%s: packed %t, %v", name, is, err)
		}
	}
	if text, err := Read(write(t, nil), 100); err != nil || text != "" {
		t.Errorf("empty: %q, %v", text, err)
	}
}

func TestRead_BoundsWhatIsInAPackedFile(t *testing.T) {
	for name, data := range packed(t, strings.Repeat("a", 3<<20)) {
		if _, err := Read(write(t, data), 1<<20); err == nil || !strings.Contains(err.Error(), "is larger than the limit of 1 MB") {
			t.Errorf("%s: %v", name, err)
		}
	}
	if _, err := Read(write(t, []byte("\xfd7zXZ\x00")), 100); err == nil || !strings.Contains(err.Error(), "xz -d") {
		t.Errorf("xz: %v", err)
	}
}
