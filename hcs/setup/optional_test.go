package setup_test

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/internal/testtier"
	"github.com/holdfast-ha/holdfast/tools"
	"github.com/holdfast-ha/holdfast/tools/cli"
)

func TestSetup_DoesWithoutOptionalPrograms(t *testing.T) {
	testtier.Full(t)
	bin, root, complete := t.TempDir(), t.TempDir(), t.TempDir()
	for _, name := range []string{"corosyncd", "crmd", "fenced", "hcs", "holdfast-agents", "holdfast-tools"} {
		if err := os.Symlink(filepath.Join(programs, name), filepath.Join(bin, name)); err != nil {
			t.Fatal(err)
		}
	}
	code, _, errs := hcs(t, "--root", root, "--bin-dir", bin)
	if code != 0 {
		t.Fatalf("exit code %d: %s", code, errs)
	}
	for _, note := range []string{"no cpgd, so", "no holdfast-remote, so", "no holdfast-offline, so"} {
		if !strings.Contains(errs, note) {
			t.Errorf("the notes lack %q: %s", note, errs)
		}
	}
	got := tree(t, root)
	for _, unit := range []string{"crmd.service", "cpgd.service", "cpgd.path", "remote.service"} {
		if installed := got["/lib/systemd/system/holdfast-"+unit] != ""; installed != (unit == "crmd.service") {
			t.Errorf("holdfast-%s is installed: %t", unit, installed)
		}
	}
	if link := got["/usr/sbin/holdfast-offline"]; !strings.HasSuffix(link, " holdfast-tools") {
		t.Errorf("holdfast-offline is %.40q", link)
	}
	var list strings.Builder
	tools.Run(t.Context(), &cli.Env{Name: "holdfast-tools", Args: []string{"--list"}, Stdout: &list, Stderr: &list,
		Getenv: os.Getenv})
	for name := range tools.Links() {
		if !slices.Contains(strings.Fields(list.String()), name) {
			t.Errorf("holdfast-tools cannot stand in for %s", name)
		}
	}

	succeed(t, "--root", root)
	succeed(t, "--root", complete)
	same(t, "after a setup with all programs", tree(t, complete), tree(t, root))
}

func TestSetup_CommandsTakeOverDirectoriesAndWarnOfDropIns(t *testing.T) {
	root := t.TempDir()
	dropIns := filepath.Join(root, "etc/systemd/system/pacemaker.service.d")
	if err := os.MkdirAll(dropIns, 0o755); err != nil {
		t.Fatal(err)
	}
	for name, text := range map[string]string{"restart.conf": "[Service]\nRestart=always\n", "order.conf": "[Unit]\n"} {
		if err := os.WriteFile(filepath.Join(dropIns, name), []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	code, _, errs := hcs(t, "--root", root, "--commands=only")
	if code != 0 || !strings.Contains(errs, "restart.conf was written") || strings.Contains(errs, "order.conf") {
		t.Errorf("exit code %d: %s", code, errs)
	}
	if mode := tree(t, root)["/etc/corosync/uidgid.d"]; !strings.HasPrefix(mode, "d") {
		t.Errorf("/etc/corosync/uidgid.d is %q", mode)
	}
}
