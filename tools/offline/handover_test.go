package offline

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/internal/testbuild"
)

// Where a command needs the cluster, or a CIB in its place, the program beside this one does it, and nobody sees the difference.
func TestHandOver_DoesWhatNeedsACIB(t *testing.T) {
	dir := t.TempDir()
	if err := testbuild.Compile(dir+"/", "../../cmd/holdfast-offline", "../../cmd/holdfast-tools"); err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"crm_shadow", "pacemakerd", "corosync"} {
		if err := os.Symlink("holdfast-offline", filepath.Join(dir, name)); err != nil {
			t.Fatal(err)
		}
	}
	write := func(name, text string) {
		t.Helper()
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	write("cib.xml", `<cib crm_feature_set="3.16.1" validate-with="pacemaker-3.9" epoch="7" num_updates="0" admin_epoch="0">`+
		`<configuration><crm_config/><nodes/><resources/><constraints/></configuration><status/></cib>`)
	write("cluster.toml", "mistake = [")
	for _, c := range []struct {
		command, says string
		code          int
	}{
		{"crm_shadow --batch --create one", "A new shadow instance was created.", 0},
		{"crm_shadow --display", `epoch="7"`, 0},
		{"crm_shadow --diff", "", 0},
		{"crm_shadow --commit one --force", "unset CIB_shadow", 0},
		{"pacemakerd --shutdown", "Could not request shutdown", 102},
		{"corosync -t -c cluster.toml", "cluster.toml", 8},
	} {
		words := strings.Fields(c.command)
		cmd := exec.Command(filepath.Join(dir, words[0]), words[1:]...)
		cmd.Dir = dir
		cmd.Env = append(os.Environ(), "CIB_file=cib.xml", "CIB_shadow=one", "CIB_shadow_dir="+dir, "HOLDFAST_RUN_DIR="+dir)
		out, _ := cmd.CombinedOutput() // the exit status is looked at below
		if code := cmd.ProcessState.ExitCode(); code != c.code || !strings.Contains(string(out), c.says) {
			t.Errorf("%s: status %d, not %d: %s", c.command, code, c.code, out)
		}
	}
}
