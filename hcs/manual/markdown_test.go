package manual_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/hcs/manual"
)

func TestReferences_AreUpToDate(t *testing.T) {
	for name, text := range manual.References(newRoot()) {
		path := filepath.Join("../../docs/reference", name)
		if *update {
			if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
				t.Fatal(err)
			}
		}
		if raw, err := os.ReadFile(path); err != nil || string(raw) != text {
			t.Errorf("%s is out of date (%v): go test ./hcs/manual -update", path, err)
		}
		for _, markup := range []string{"\n.TP", "\n.SS", "\n.br", `\fB`, `\-`} {
			if strings.Contains(text, markup) {
				t.Errorf("%s contains the roff markup %q", name, markup)
			}
		}
	}
}
