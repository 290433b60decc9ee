package holdfast

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"syscall"

	"golang.org/x/sync/errgroup"

	"github.com/holdfast-ha/holdfast/tests/lab"
	"github.com/holdfast-ha/holdfast/tests/lab/room"
)

// packagesDir has the debs of the present version and their apt metadata, relative to the root of the repository.
const packagesDir = "bin/lab/packages"

// Repository is the apt repository on a node that AddRepository has prepared.
const Repository = "/srv/holdfast"

// MainWithPackages is Main for tests that install the debs.
func MainWithPackages(work func() int, prepare ...func() error) {
	build := func() error { return room.Build(buildDir, "./cmd/...") }
	lab.Main(work, append([]func() error{build, buildPackages}, prepare...)...)
}

// PackagesMissing says why the debs cannot be built or installed on this machine, or returns "".
func PackagesMissing() string {
	for _, program := range []string{"dpkg", "apt-ftparchive", "make"} {
		if _, err := exec.LookPath(program); err != nil {
			return program + " is not installed"
		}
	}
	return ""
}

// buildPackages runs the script of `make packages` on the programs that Main has built, unless its inputs are
// unchanged. Several test binaries may call it at the same time.
func buildPackages() error {
	root, err := room.Root()
	if err != nil || PackagesMissing() != "" {
		return err
	}
	lock, err := os.Open(filepath.Join(root, buildDir))
	if err != nil {
		return err
	}
	defer lock.Close()
	if err := syscall.Flock(int(lock.Fd()), syscall.LOCK_EX); err != nil {
		return err
	}
	sum, err := hashTrees(os.DirFS(root), buildDir, "conf/packages", "docs")
	stamp := filepath.Join(root, packagesDir+".sum")
	if built, _ := os.ReadFile(stamp); err != nil || string(built) == sum {
		return err
	}
	build := exec.Command(filepath.Join(root, "conf/packages/build.sh"))
	build.Env = append(os.Environ(), "GO=go", "FORMATS=deb", "ARCHS="+runtime.GOARCH, "BIN="+buildDir,
		"DIST="+packagesDir)
	if out, err := build.CombinedOutput(); err != nil {
		return errors.Join(fmt.Errorf("cannot build the packages: %w\n%s", err, out), os.RemoveAll(stamp))
	}
	return os.WriteFile(stamp, []byte(sum), 0o644)
}

// hashTrees returns a checksum of the files below these directories.
func hashTrees(files fs.FS, dirs ...string) (string, error) {
	hash := sha256.New()
	for _, dir := range dirs {
		err := fs.WalkDir(files, dir, func(path string, entry fs.DirEntry, err error) error {
			if err != nil || entry.IsDir() {
				return err
			}
			content, err := fs.ReadFile(files, path)
			hash.Write([]byte(path))
			hash.Write(content)
			return err
		})
		if err != nil {
			return "", err
		}
	}
	return fmt.Sprintf("%x", hash.Sum(nil)), nil
}

// AddRepository adds the debs to a layer, at Repository.
func AddRepository(layer *lab.Layer) error {
	root, err := room.Root()
	layer.File(Repository, filepath.Join(root, packagesDir))
	return err
}

// BootHosts powers on nodes that run systemd, and runs a shell script on each when it has booted.
func BootHosts(ctx context.Context, c *lab.Cluster, script string) error {
	var all errgroup.Group
	for _, n := range c.Nodes() {
		all.Go(func() error {
			if err := n.PowerOn(ctx); err != nil {
				return err
			}
			if err := n.WaitBooted(ctx); err != nil {
				return err
			}
			_, err := n.Exec(ctx, "sh", "-ec", script)
			return err
		})
	}
	return all.Wait()
}

// InstallScript installs the package holdfast from Repository.
const InstallScript = "dpkg --install --no-triggers " + Repository + "/holdfast_*.deb\n"
