package script

import (
	"io"
	"os"
	"path/filepath"
	"testing"

	"github.com/holdfast-ha/holdfast/resource-agents/ocf"
)

func TestValidateAll_LooksForTheProgramAtLevel10(t *testing.T) {
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "data"), nil, 0o644); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		command, level string
		want           ocf.Code
	}{
		{"sleep infinity", "10", ocf.Success},
		{"PORT=80 no-such-program", "10", ocf.Success},
		{"no-such-program --serve", "0", ocf.Success},
		{"no-such-program --serve", "10", ocf.ErrInstalled},
		{"./data", "10", ocf.ErrInstalled},
	} {
		env := map[string]string{"OCF_RESKEY_command": c.command, "OCF_RESKEY_directory": dir,
			"OCF_CHECK_LEVEL": c.level}
		got := ocf.Main(t.Context(), Agent(), ocf.Process{Args: []string{"validate-all"}, Stdout: io.Discard,
			Stderr: io.Discard, Env: func(name string) (string, bool) { v, ok := env[name]; return v, ok }})
		if ocf.Code(got) != c.want {
			t.Errorf("%q at level %s: exit code %d, want %d", c.command, c.level, got, c.want)
		}
	}
}
