package holdfast

import (
	"errors"
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/holdfast-ha/holdfast/tests/lab"
	"github.com/holdfast-ha/holdfast/tests/lab/room"
)

// buildDir is the directory for the compiled programs, relative to the root of the repository.
const buildDir = "bin/lab/programs"

// Main is lab.Main for a package that runs Holdfast. It compiles the daemons and commands first.
func Main(work func() int, prepare ...func() error) {
	lab.Main(work, append(prepare, func() error { return room.Build(buildDir, "./cmd/...") })...)
}

// Software is Holdfast under the paths that `make install` gives it.
func Software() (*lab.Layer, error) {
	layer := &lab.Layer{}
	programs, err := built(buildDir)
	for _, p := range programs {
		layer.File("/usr/sbin/"+filepath.Base(p), p)
	}
	for _, daemon := range []string{"corosyncd", "cpgd", "crmd", "fenced"} {
		layer.Link("/usr/libexec/holdfast/"+daemon, "/usr/sbin/"+daemon)
	}
	layer.Link("/usr/lib/ocf/resource.d/pacemaker/remote", "/usr/sbin/holdfast-agents")
	return layer, errors.Join(err, names(layer, "/usr/sbin/", "/usr/lib/pacemaker/"))
}

// AddAgent adds one of Holdfast's resource agents, for nodes that run another cluster stack.
func AddAgent(layer *lab.Layer, name string) error {
	root, err := room.Root()
	layer.File("/usr/lib/ocf/resource.d/holdfast/"+name, filepath.Join(root, buildDir, "holdfast-agents"))
	return err
}

// built lists the programs in a directory below the repository's root.
func built(dir string) ([]string, error) {
	root, err := room.Root()
	if err != nil {
		return nil, err
	}
	programs, err := filepath.Glob(filepath.Join(root, dir, "*"))
	if err != nil || len(programs) == 0 {
		return nil, fmt.Errorf("there are no programs in %s (%v): holdfast.Main builds them", filepath.Join(root, dir), err)
	}
	return programs, nil
}

// names adds the other names under which scripts, agents and the cluster call the programs, in these directories. Every command is a
// link to holdfast-tools, which has all of them in every version.
func names(layer *lab.Layer, commands, daemons string) error {
	root, err := room.Root()
	if err != nil {
		return err
	}
	for _, links := range []struct{ program, list, dir, to string }{
		{"holdfast-tools", "--list", commands, "/usr/sbin/holdfast-tools"},
		{"holdfast-tools", "--list-daemons", daemons, "/usr/sbin/holdfast-tools"},
		{"holdfast-agents", "--list", "/usr/lib/ocf/resource.d/holdfast/", "/usr/sbin/holdfast-agents"},
	} {
		out, err := exec.Command(filepath.Join(root, buildDir, links.program), links.list).Output()
		if err != nil {
			return fmt.Errorf("%s %s: %w", links.program, links.list, err)
		}
		for _, name := range strings.Fields(string(out)) {
			layer.Link(links.dir+name, links.to)
		}
	}
	return nil
}
