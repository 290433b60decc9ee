package remoterecord

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

const firstFormat = `{"version":1,"nodes":[{"node":"r1","in_use_at":"10.0.0.1:3121","counter":7,"writer":"n1"},` +
	`{"node":"r2","counter":9,"writer":"n2"}]}`

func TestRead(t *testing.T) {
	path := filepath.Join(t.TempDir(), FileName)
	if records, err := Read(path); records != nil || err != nil {
		t.Errorf("without a file: %v, %v", records, err)
	}
	want := []Record{{"r1", "10.0.0.1:3121", 7, "n1"}, {"r2", "", 9, "n2"}}
	if got := string(Encode(want)); got != firstFormat {
		t.Errorf("the format has changed: %s", got)
	}
	for text, isValid := range map[string]bool{firstFormat: true, firstFormat[:40]: false, `{"version":2}`: false} {
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		switch got, err := Read(path); {
		case isValid && (err != nil || !slices.Equal(got, want)):
			t.Errorf("%s: got %v, %v", text, got, err)
		case !isValid && (err == nil || !strings.Contains(err.Error(), path)):
			t.Errorf("%s: the error is %v", text, err)
		}
	}
}
