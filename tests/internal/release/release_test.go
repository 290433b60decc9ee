// Package release checks what "make release" builds.
package release

import (
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/internal/version"
)

// sh runs a script in a directory, and returns its output.
func sh(t *testing.T, dir, script string) string {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "sh", "-euc", script)
	cmd.Dir = dir
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%s\n%v\n%s", script, err, out)
	}
	return string(out)
}

// clone returns a clone of the committed state that has no tags.
func clone(t *testing.T, umask string) string {
	t.Helper()
	dir := t.TempDir()
	sh(t, "../../..", "umask "+umask+"; git clone --quiet --no-tags . "+dir+"; mkdir "+dir+"/.tools\n"+
		"[ ! -e .tools/nfpm ] || cp .tools/nfpm "+dir+"/.tools/")
	return dir
}

const makeRelease = "make -s release ARCHS=" + runtime.GOARCH

func TestRelease(t *testing.T) {
	if os.Getenv("HOLDFAST_RELEASE") == "" {
		t.Skip("part of make release-test")
	}
	tag := "git tag v" + version.Number + "; "
	first, second := clone(t, "022"), clone(t, "077")
	sh(t, first, makeRelease+"; mv dist bin/snapshot; "+tag+makeRelease)
	dist := filepath.Join(first, "dist")

	t.Run("is reproducible", func(t *testing.T) {
		sh(t, second, "umask 077; export TZ=Asia/Tokyo; "+tag+makeRelease+"; diff -r dist "+dist)
	})
	t.Run("has a checksum for each file", func(t *testing.T) {
		if out := sh(t, dist, "sha256sum --check SHA256SUMS"); strings.Count(out, version.Number) != 7 {
			t.Errorf("want three debs, three rpms and an archive:\n%s", out)
		}
	})
	t.Run("has an archive that installs, with the licences", func(t *testing.T) { checkArchive(t, dist) })
	t.Run("has rpms that replace Pacemaker and upgrade", func(t *testing.T) { checkRPMs(t, first) })
	t.Run("refuses a wrong tag and uncommitted changes", func(t *testing.T) {
		for change, want := range map[string]string{
			"git tag v99.0; ": "invalid tag", "echo >>README.md; ": "uncommitted changes",
		} {
			out := sh(t, first, "git checkout -q .; "+change+"if "+makeRelease+"; then exit 1; fi")
			if !strings.Contains(out, want) {
				t.Errorf("after %s%s", change, out)
			}
		}
	})
}

func checkArchive(t *testing.T, dist string) {
	dir := t.TempDir()
	sh(t, dir, "tar -xzf "+dist+"/holdfast-*.tar.gz --strip-components=1; bin/hcs node setup --root root\n"+
		"test -x root/usr/libexec/holdfast/cpgd; test -s LICENSE")
	licenses := sh(t, dir, "cat THIRD-PARTY-LICENSES")
	modules := strings.Fields(sh(t, dir, `go version -m bin | awk '$1 == "dep" { print $2 "@" $3 }' | sort -u`))
	if len(modules) == 0 {
		t.Fatal("the programs name no modules")
	}
	for _, module := range modules {
		if !strings.Contains(licenses, "\n======== "+module+"\n") {
			t.Errorf("the licence of %s is missing", module)
		}
	}
	for _, name := range []string{"holdfast", "holdfast-remote"} {
		sh(t, dir, "dpkg-deb --fsys-tarfile "+dist+"/"+name+"_*.deb | "+
			"tar -xO ./usr/share/doc/"+name+"/THIRD-PARTY-LICENSES | cmp - THIRD-PARTY-LICENSES")
	}
}
