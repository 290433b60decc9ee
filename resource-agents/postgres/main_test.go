package postgres

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/resource-agents/ocf"
	"github.com/holdfast-ha/holdfast/tests/lab"
)

// TestMain runs the tests in namespaces of their own. A killed server leaves its shared memory behind, and an
// interrupted test its servers. Without CAP_SYS_ADMIN the lab would use a user namespace, which lacks the user
// postgres.
func TestMain(m *testing.M) {
	if len(os.Args) > 1 && os.Args[1] == CheckPrimaryFlag {
		CheckPrimary(context.Background(), ocf.Process{Args: os.Args[2:], Env: os.LookupEnv, Stderr: os.Stderr})
		os.Exit(1) // restore_command ignores the status, and the race detector sleeps before a status of 0
	}
	if len(os.Args) > 2 && os.Args[1] == WorkerFlag {
		os.Exit(runFakeWorker())
	}
	run := func() int {
		defer removeTemplates()
		return m.Run()
	}
	hasSysAdmin, _ := unix.PrctlRetInt(unix.PR_CAPBSET_READ, unix.CAP_SYS_ADMIN, 0, 0, 0)
	if os.Getuid() == 0 && hasSysAdmin == 1 {
		lab.Main(run)
	}
	run()
}

// templates are fresh data directories, by the options of initdb. A copy costs a fraction of another initdb.
var templates = map[string]string{}

func (p *pair) createDatabase(options []string) {
	p.t.Helper()
	key := fmt.Sprint(options)
	if templates[key] == "" {
		template := filepath.Dir(p.own) + ".template"
		p.run("initdb", append(options, "-D", p.own, "-k", "-A", "trust", "-U", "postgres", "--no-sync")...)
		if err := os.Rename(p.own, template); err != nil {
			p.t.Fatal(err)
		}
		templates[key] = template
	}
	p.run("cp", "-a", templates[key], p.own)
}

func removeTemplates() {
	for _, dir := range templates {
		os.RemoveAll(dir)
	}
}

// installAgent copies this program to a directory that the server's user may enter.
func installAgent(t *testing.T, dir string) {
	t.Helper()
	path := dir + "/agent"
	out, err := exec.Command("install", fmt.Sprintf("/proc/%d/exe", os.Getpid()), path).CombinedOutput()
	if err != nil {
		t.Fatalf("cannot copy the test program: %v: %s", err, out)
	}
	agentProgram = func() (string, error) { return path, nil }
	t.Cleanup(func() { agentProgram = os.Executable })
}
