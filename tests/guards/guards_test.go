package guards

import (
	"encoding/json"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

const root = "../.."

// TestGuards checks that each guard and its test exist. Under "make guards" it also runs the test, which must pass with
// the guard and fail without it.
func TestGuards(t *testing.T) {
	for _, g := range guards {
		t.Run(g.name, func(t *testing.T) {
			source := readFile(t, filepath.Join(root, g.file))
			if n := strings.Count(source, g.text); n != 1 {
				t.Fatalf("%s contains %q %d times, want once: update the row", g.file, g.text, n)
			}
			files, _ := filepath.Glob(filepath.Join(root, g.pkg, "*_test.go"))
			hasTest := func(file string) bool { return strings.Contains(readFile(t, file), "\nfunc "+g.test+"(") }
			if !slices.ContainsFunc(files, hasTest) {
				t.Fatalf("%s has no test %s: update the row", g.pkg, g.test)
			}
			if os.Getenv("HOLDFAST_GUARDS") != "" {
				g.runTest(t, "PASS", "")
				overlay := writeOverlay(t, g.file, strings.Replace(source, g.text, g.replacement, 1))
				g.runTest(t, "FAIL", "-overlay="+overlay)
			}
		})
	}
}

// runTest demands a verdict of the test itself, so a compile error, a skip or a hang is neither PASS nor FAIL. The flag
// goes into GOFLAGS, where it also applies to the daemons that a lab test builds.
func (g guard) runTest(t *testing.T, verdict, flag string) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "go", "test", "-v", "-vet=off", "-count=1", "-timeout=5m",
		"-run=^"+g.test+"$", "./"+g.pkg)
	cmd.Dir, cmd.Env = root, append(os.Environ(), "GOFLAGS="+os.Getenv("GOFLAGS")+" "+flag)
	out, err := cmd.CombinedOutput()
	if !strings.Contains(string(out), "--- "+verdict+": "+g.test+" (") {
		t.Fatalf("%s did not %s with flags %q (%v):\n%s", g.test, verdict, flag, err, out[max(0, len(out)-4096):])
	}
}

// writeOverlay returns the path of an overlay that gives a file another content.
func writeOverlay(t *testing.T, file, content string) string {
	t.Helper()
	dir := t.TempDir()
	changed, overlay := filepath.Join(dir, "changed.go"), filepath.Join(dir, "overlay.json")
	original, err := filepath.Abs(filepath.Join(root, file))
	raw, _ := json.Marshal(map[string]any{"Replace": map[string]string{original: changed}})
	err = errors.Join(err, os.WriteFile(changed, []byte(content), 0o600), os.WriteFile(overlay, raw, 0o600))
	if err != nil {
		t.Fatal(err)
	}
	return overlay
}

func readFile(t *testing.T, path string) string {
	t.Helper()
	raw, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(raw)
}
