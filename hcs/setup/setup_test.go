package setup_test

import (
	"cmp"
	"encoding/json"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/hcs/setup"
	"github.com/holdfast-ha/holdfast/internal/paths"
	"github.com/holdfast-ha/holdfast/internal/testbuild"
)

// programs is a directory with what go install puts into one.
var programs string

func TestMain(m *testing.M) { os.Exit(run(m)) }

func run(m *testing.M) int {
	dir, err := os.MkdirTemp("", "setup")
	if err != nil {
		panic(err)
	}
	defer os.RemoveAll(dir)
	programs = dir
	if err := testbuild.Compile(dir, "../../cmd/hcs", "../../cmd/holdfast-agents"); err != nil {
		panic(err)
	}
	// What the others do does not matter here, and to link them takes long.
	for _, name := range []string{"corosyncd", "cpgd", "crmd", "fenced", "holdfast-offline", "holdfast-remote",
		"holdfast-tools"} {
		if err := os.Link(filepath.Join(dir, "holdfast-agents"), filepath.Join(dir, name)); err != nil {
			panic(err)
		}
	}
	return m.Run()
}

// hcs runs "hcs node setup" from the directory of programs.
func hcs(t *testing.T, args ...string) (code int, stdout, stderr string) {
	t.Helper()
	var out, errs strings.Builder
	cmd := exec.Command(filepath.Join(programs, "hcs"), append([]string{"node", "setup"}, args...)...)
	cmd.Stdout, cmd.Stderr = &out, &errs
	if err := cmd.Run(); err != nil && cmd.ProcessState == nil {
		t.Fatal(err)
	}
	return cmd.ProcessState.ExitCode(), out.String(), errs.String()
}

func succeed(t *testing.T, args ...string) setup.Done {
	t.Helper()
	code, out, errs := hcs(t, append(args, "--json")...)
	var done setup.Done
	if err := json.Unmarshal([]byte(out), &done); code != 0 || err != nil {
		t.Fatalf("hcs node setup %q: exit code %d, %v\n%s", args, code, err, errs)
	}
	return done
}

// tree is what a directory contains: modes, and the contents or targets, by path.
func tree(t *testing.T, root string) map[string]string {
	t.Helper()
	files := map[string]string{}
	err := filepath.WalkDir(root, func(path string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		info, err := d.Info()
		if err != nil {
			return err
		}
		content := ""
		switch {
		case info.Mode().IsRegular():
			raw, err := os.ReadFile(path)
			if err != nil {
				return err
			}
			content = string(raw)
		case info.Mode()&fs.ModeSymlink != 0:
			if content, err = os.Readlink(path); err != nil {
				return err
			}
		}
		files[strings.TrimPrefix(path, root)] = info.Mode().String() + " " + content
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return files
}

// same fails if two trees differ.
func same(t *testing.T, what string, a, b map[string]string) {
	t.Helper()
	for path := range a {
		if a[path] != b[path] {
			t.Errorf("%s: %s differs", what, path)
		}
	}
	for path := range b {
		if _, ok := a[path]; !ok {
			t.Errorf("%s: %s is only in the second", what, path)
		}
	}
}

func makeInstall(t *testing.T, target, root string, more ...string) {
	t.Helper()
	args := append([]string{"-C", "../..", "-s", "-o", "build", target, "DESTDIR=" + root, "BIN=" + programs, "HCS=" + filepath.Join(programs, "hcs")}, more...)
	if out, err := exec.Command("make", args...).CombinedOutput(); err != nil {
		t.Fatalf("make %s: %v\n%s", target, err, out)
	}
}

func TestSetup_InstallsWhatMakeInstalls(t *testing.T) {
	if _, err := exec.LookPath("make"); err != nil {
		t.Skip("make is not installed")
	}
	for target, option := range map[string]string{"install-node": "--json", "install-commands": "--commands=only", "install": "--commands",
		"install-remote": "--remote"} {
		made, set := t.TempDir(), t.TempDir()
		makeInstall(t, target, made)
		succeed(t, "--root", set, option)
		same(t, target, tree(t, made), tree(t, set))
	}
}

// A node needs these; where they are is known to systemd, to the cluster and to scripts.
func TestSetup_MakesANode(t *testing.T) {
	root := t.TempDir()
	succeed(t, "--root", root)
	got := tree(t, root)
	for path, want := range map[string]string{
		"/usr/lib/ocf/resource.d/holdfast/vip":           "/usr/sbin/holdfast-agents",
		"/usr/lib/holdfast/sbin/crm_attribute":           "/usr/sbin/holdfast-tools",
		"/usr/lib/holdfast/sbin/crm_diff":                "/usr/sbin/holdfast-offline",
		"/lib/systemd/system/holdfast-crmd.service":      "\nExecStart=/usr/libexec/holdfast/crmd\n",
		"/usr/sbin/fenced":                               "/usr/libexec/holdfast/fenced",
		"/usr/lib/firewalld/services/holdfast.xml":       `port="5405"`,
		"/lib/systemd/system/holdfast.service":           "\nWantedBy=multi-user.target\n",
		"/usr/share/man/man8/hcs-node.8":                 "hcs node setup",
		"/usr/share/man/man5/cluster.toml.5":             "[cluster]",
		"/usr/share/bash-completion/completions/hcs":     "complete",
		"/usr/share/doc/holdfast/examples/web.toml":      "[cluster]",
		"/usr/share/doc/holdfast/examples/holdfast.json": "panels",
	} {
		if !strings.Contains(strings.ReplaceAll(got[path], `\-`, "-"), want) {
			t.Errorf("%s does not contain %q", path, want)
		}
	}
	if _, there := got["/usr/sbin/crm_mon"]; there {
		t.Error("the drop-in commands are installed without --commands")
	}
	entries, err := os.ReadDir("../../cmd")
	if err != nil {
		t.Fatal(err)
	}
	for _, e := range entries {
		if e.Name() != "internal" && !strings.HasPrefix(cmp.Or(got["/usr/libexec/holdfast/"+e.Name()], got["/usr/sbin/"+e.Name()]), "-rwxr-xr-x ") {
			t.Errorf("the program %s is not installed", e.Name())
		}
	}
}

// The package holdfast-remote is this tree. A cluster node has all of it too, for bundles.
func TestSetup_MakesARemoteNode(t *testing.T) {
	remote, node := t.TempDir(), t.TempDir()
	succeed(t, "--root", remote, "--remote")
	succeed(t, "--root", node, "--commands")
	got, all := tree(t, remote), tree(t, node)
	for _, path := range []string{"/usr/sbin/holdfast-remote", "/lib/systemd/system/holdfast-remote.service",
		"/usr/share/man/man8/holdfast-remote.8", "/usr/lib/firewalld/services/holdfast-remote.xml",
		"/usr/lib/ocf/resource.d/holdfast/vip", "/usr/sbin/crm_mon", "/usr/lib/holdfast/sbin/pacemakerd"} {
		if got[path] == "" {
			t.Errorf("%s is missing", path)
		}
	}
	for _, path := range []string{"/usr/sbin/crmd", "/usr/sbin/sbd", "/usr/sbin/corosync",
		"/lib/systemd/system/holdfast.service", "/usr/lib/ocf/resource.d/holdfast/remote"} {
		if got[path] != "" {
			t.Errorf("%s is installed", path)
		}
	}
	for path, content := range got {
		if all[path] != content {
			t.Errorf("%s differs on a cluster node", path)
		}
		if to, err := os.Readlink(remote + path); err == nil && got["/usr/sbin/"+filepath.Base(to)] == "" {
			t.Errorf("%s points to %s, which is missing", path, to)
		}
	}
	for _, dir := range []string{"/usr/lib/ocf/resource.d", paths.FallbackAgents} {
		if !strings.HasSuffix(all[dir+"/pacemaker/remote"], "/usr/sbin/holdfast-agents") {
			t.Errorf("a cluster node lacks the connection's agent in %s", dir)
		}
	}
	if code, _, errs := hcs(t, "--root", remote, "--remote", "--commands"); code != api.CodeUsage {
		t.Errorf("--remote --commands: exit code %d, %s", code, errs)
	}
}

// pcs and crmsh start, stop and enable a node through systemd, under the names of Corosync's and Pacemaker's units.
func TestSetup_TheNodesUnitHasTheNamesThatPcsAndCrmshUse(t *testing.T) {
	if _, err := exec.LookPath("systemctl"); err != nil {
		t.Skip("systemctl is not installed")
	}
	root := t.TempDir()
	succeed(t, "--root", root, "--commands")
	for _, name := range []string{"corosync.service", "pacemaker.service"} {
		for _, do := range []string{"enable", "disable"} {
			if out, err := exec.Command("systemctl", "--root="+root, do, name).CombinedOutput(); err != nil {
				t.Fatalf("systemctl %s %s: %v\n%s", do, name, err, out)
			}
			_, err := os.Lstat(filepath.Join(root, "etc/systemd/system/multi-user.target.wants/holdfast.service"))
			if on := err == nil; on != (do == "enable") {
				t.Errorf("after systemctl %s %s the node starts with the machine: %t", do, name, on)
			}
		}
	}
}

func TestSetup_UnitsNameTheProgramsWhereTheyAre(t *testing.T) {
	root := t.TempDir()
	makeInstall(t, "install-node", root, "PREFIX=/usr/local", "UNITDIR=/etc/systemd/system")
	for path, text := range tree(t, filepath.Join(root, "etc/systemd/system")) {
		for line := range strings.Lines(text) {
			key, program, _ := strings.Cut(line, "=")
			if program = strings.TrimPrefix(program, "-"); !strings.HasPrefix(key, "Exec") {
				continue
			}
			if _, err := os.Stat(filepath.Join(root, strings.Fields(program)[0])); err != nil || !strings.HasPrefix(program, "/usr/local/") {
				t.Errorf("%s: %s %v", path, line, err)
			}
		}
	}
}

func TestSetup_ChangesOnlyWhatIsNotRight(t *testing.T) {
	root := t.TempDir()
	first := succeed(t, "--root", root)
	if len(first.Installed) == 0 || len(first.Replaced) > 0 {
		t.Fatalf("the first time: %+v", first)
	}
	if code, out, errs := hcs(t, "--root", root); code != 0 || out != "Everything is already in place.\n" {
		t.Errorf("the second time: exit code %d, %s%s", code, out, errs)
	}
	want := tree(t, root)
	// An earlier version of Holdfast, which had the daemons in /usr/sbin, and a file that got lost.
	unit, program, link := filepath.Join(root, "lib/systemd/system/holdfast.service"), filepath.Join(root, "usr/sbin/crmd"), filepath.Join(root, "usr/lib/ocf/resource.d/holdfast/vip")
	old, err := os.ReadFile(filepath.Join(programs, "hcs"))
	if err != nil {
		t.Fatal(err)
	}
	for _, err := range []error{os.WriteFile(unit, []byte("[Unit]\nDescription=Holdfast\n"), 0o644),
		os.Remove(program), os.WriteFile(program, old, 0o755), os.Remove(link)} {
		if err != nil {
			t.Fatal(err)
		}
	}
	done := succeed(t, "--root", root)
	slices.Sort(done.Replaced)
	if !slices.Equal(done.Installed, []string{link}) || !slices.Equal(done.Replaced, []string{unit, program}) {
		t.Errorf("it says %+v", done)
	}
	same(t, "mended", want, tree(t, root))
}
