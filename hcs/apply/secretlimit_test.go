package apply

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"
)

func TestSecret_IsReadWholeOrRefused(t *testing.T) {
	path := filepath.Join(t.TempDir(), "secret")
	for _, size := range []int{maxSecret, maxSecret + 1} {
		if err := os.WriteFile(path, bytes.Repeat([]byte("z"), size), 0o600); err != nil {
			t.Fatal(err)
		}
		if text, err := secret(path); (err != nil) != (size > maxSecret) || err == nil && len(text) != size {
			t.Errorf("read %d of %d bytes: %v", len(text), size, err)
		}
	}
}
