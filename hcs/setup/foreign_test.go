package setup_test

import (
	"errors"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/api"
)

// put writes files below root.
func put(t *testing.T, root string, files map[string]string) {
	t.Helper()
	for path, text := range files {
		path = filepath.Join(root, path)
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(text), 0o755); err != nil {
			t.Fatal(err)
		}
	}
}

// refused runs the command, which has to fail without a change.
func refused(t *testing.T, root string, code int, want []string, args ...string) {
	t.Helper()
	before := tree(t, root)
	got, _, errs := hcs(t, append(args, "--root", root)...)
	if got != code {
		t.Errorf("exit code %d, want %d", got, code)
	}
	for _, w := range want {
		if !strings.Contains(errs, w) {
			t.Errorf("it says %q, want %q", errs, w)
		}
	}
	same(t, "after a refusal", before, tree(t, root))
}

func TestSetup_LeavesTheFilesOfOthersAlone(t *testing.T) {
	root := t.TempDir()
	put(t, root, map[string]string{"usr/sbin/crmd": "#!/bin/sh\n", "usr/sbin/crm_mon": "#!/bin/sh\n", "usr/sbin/cibadmin": "#!/bin/sh\n"})
	refused(t, root, api.CodeExists, []string{"nothing was changed", "/usr/sbin/crmd: does not belong to Holdfast"})
	refused(t, root, api.CodeExists, []string{"/usr/sbin/cibadmin and 1 more: does not belong to Holdfast"}, "--commands=only")
	if err := os.Remove(filepath.Join(root, "usr/sbin/crmd")); err != nil {
		t.Fatal(err)
	}
	succeed(t, "--root", root) // other commands are in nobody's way
}

// A command may have been a link to another program in an earlier version.
func TestSetup_ReplacesItsOwnLinks(t *testing.T) {
	root := t.TempDir()
	link := filepath.Join(root, "usr/lib/holdfast/sbin/crm_diff")
	if err := errors.Join(os.MkdirAll(filepath.Dir(link), 0o755), os.Symlink("/usr/sbin/holdfast-tools", link)); err != nil {
		t.Fatal(err)
	}
	succeed(t, "--root", root)
	if to, err := os.Readlink(link); to != "/usr/sbin/holdfast-offline" || err != nil {
		t.Errorf("crm_diff is a link to %q, %v", to, err)
	}
}

func TestSetup_LeavesTheFilesOfPackagesAlone(t *testing.T) {
	if _, err := exec.LookPath("dpkg-query"); err != nil {
		t.Skip("dpkg is not installed")
	}
	root := t.TempDir()
	// An older unit of Holdfast's own package, which knows it below /usr, and a command of Pacemaker's.
	put(t, root, map[string]string{
		"var/lib/dpkg/status":                        status("holdfast") + status("pacemaker-cli-utils"),
		"var/lib/dpkg/info/format":                   "1\n",
		"var/lib/dpkg/info/holdfast.list":            "/.\n/usr\n/usr/lib/systemd/system/holdfast.service\n",
		"var/lib/dpkg/info/pacemaker-cli-utils.list": "/.\n/usr\n/usr/sbin/crm_mon\n",
		"lib/systemd/system/holdfast.service":        "[Unit]\nDescription=Holdfast\n",
		"usr/sbin/crm_mon":                           "#!/bin/sh\n",
	})
	refused(t, root, api.CodeExists, []string{"/lib/systemd/system/holdfast.service: belongs to the package holdfast", "/usr/sbin/crm_mon: belongs to the package pacemaker-cli-utils"}, "--commands")
}

func status(name string) string {
	return "Package: " + name + "\nStatus: install ok installed\nMaintainer: nobody\nArchitecture: all\nVersion: 1\nDescription: test\n\n"
}

func TestSetup_NeedsEveryRequiredProgram(t *testing.T) {
	bin := t.TempDir()
	if err := os.Symlink(filepath.Join(programs, "hcs"), filepath.Join(bin, "hcs")); err != nil {
		t.Fatal(err)
	}
	refused(t, t.TempDir(), api.CodeNoInput, []string{"has no corosyncd, crmd, fenced, holdfast-agents, holdfast-tools",
		"go install ./cmd/..."}, "--bin-dir", bin)
}

// When the disk is full, or a directory cannot be made, the node keeps what it has.
func TestSetup_ChangesNothingIfAFileCannotBeWritten(t *testing.T) {
	root := t.TempDir()
	put(t, root, map[string]string{"usr/share/man": "a file where a directory has to be"})
	code, _, errs := hcs(t, "--root", root)
	if code != api.CodeError || !strings.Contains(errs, "usr/share/man") {
		t.Errorf("exit code %d, %s", code, errs)
	}
	for path, is := range tree(t, root) {
		if !strings.HasPrefix(is, "d") && path != "/usr/share/man" {
			t.Errorf("%s is there", path)
		}
	}
}

// Packages that are removed without being purged leave the links that enabled their units.
func TestSetup_RemovesStaleLinksOfTheAliases(t *testing.T) {
	root := t.TempDir()
	config := filepath.Join(root, "etc/systemd/system")
	put(t, root, map[string]string{"lib/systemd/system/storage.service": "", "lib/systemd/system/disk@.service": ""})
	kept := []string{"pacemaker.service.requires/disk@1.service", "pacemaker.service.requires/storage.service"}
	stale := []string{"corosync.service.requires/sbd.service", "multi-user.target.wants/corosync.service",
		"pacemaker.service.requires/sbd.service", "multi-user.target.wants/pacemaker.service"}
	for _, link := range slices.Concat(kept, stale) {
		link = filepath.Join(config, link)
		err := errors.Join(os.MkdirAll(filepath.Dir(link), 0o755), os.Symlink("/lib/systemd/system/"+filepath.Base(link), link))
		if err != nil {
			t.Fatal(err)
		}
	}
	if done := succeed(t, "--root", root); len(done.Removed) > 0 {
		t.Errorf("without the aliases it removed %q", done.Removed)
	}
	if done := succeed(t, "--root", root, "--commands=only"); len(done.Removed) != len(stale) {
		t.Errorf("it removed %q", done.Removed)
	}
	left, _ := fs.Glob(os.DirFS(config), "*/*")
	if want := append([]string{"multi-user.target.wants/holdfast.service"}, kept...); !slices.Equal(left, want) {
		t.Errorf("the links are %q, want %q", left, want)
	}
}
