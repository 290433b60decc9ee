package setup

import (
	"bytes"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/conf"
	"github.com/holdfast-ha/holdfast/hcs/session"
	agents "github.com/holdfast-ha/holdfast/resource-agents"
	"github.com/holdfast-ha/holdfast/tools"
)

// programs are all programs of Holdfast.
var programs = []string{"corosyncd", "cpgd", "crmd", "fenced", "hcs", "holdfast-agents", "holdfast-offline",
	"holdfast-remote", "holdfast-tools"}

// optional are the programs that a node can do without, with what it then lacks. Install scripts that were written
// before a program existed do not copy it.
var optional = map[string]string{
	"cpgd":             "Corosync's client libraries and DLM will not work",
	"holdfast-remote":  "bundles cannot run a resource on this node",
	"holdfast-offline": "some drop-in commands will start more slowly",
}

// remotePrograms are those that a remote node needs.
var remotePrograms = []string{"holdfast-agents", "holdfast-offline", "holdfast-remote", "holdfast-tools"}

// daemons are the programs that live in a directory of their own, with links in sbin. The SELinux policy of RHEL and
// SUSE labels /usr/sbin/fenced as cman's daemon, and would confine ours to cman's port.
var daemons = []string{"corosyncd", "cpgd", "crmd", "fenced"}

// usual are the directories of a node. The Makefile has a variable for each.
var usual = map[string]string{
	"sbin": "/usr/sbin", "lib": "/usr/lib/holdfast", "ocf": "/usr/lib/ocf", "daemon": "/usr/lib/pacemaker", "unit": "/lib/systemd/system",
	"share": "/usr/share", "man": "/usr/share/man", "doc": "/usr/share/doc/holdfast",
	"libexec": "/usr/libexec/holdfast", "firewalld": "/usr/lib/firewalld/services",
}

// directories are the usual ones, but for those that are given.
func directories(given map[string]string) (map[string]string, error) {
	dirs := maps.Clone(usual)
	if isThere("/etc/redhat-release") {
		dirs["daemon"] = "/usr/libexec/pacemaker" // where pcs looks on RHEL and Fedora
	}
	for name, dir := range given {
		if usual[name] == "" || !filepath.IsAbs(dir) {
			return nil, session.Fail(api.CodeUsage, "invalid --dirs %s=%s: use an absolute path for one of %s",
				name, dir, strings.Join(slices.Sorted(maps.Keys(usual)), ", "))
		}
		dirs[name] = dir
	}
	return dirs, nil
}

// file is one thing that is installed: a link, a copy of a program, or a text.
type file struct {
	path    string // on the node
	link    string // what the link points to
	program string // the program that is copied
	text    []byte
}

// content is what the file contains, if it is no link.
func (f *file) content() ([]byte, error) {
	if f.program != "" {
		return os.ReadFile(f.program)
	}
	return f.text, nil
}

func (f *file) mode() os.FileMode {
	if f.program != "" {
		return 0o755
	}
	return 0o644
}

// ofNode lists what a node needs. The programs are copied from bin, which lacks the absent ones. root is the command
// hcs, whose completion is installed.
func ofNode(dirs map[string]string, bin string, absent []string, root *cobra.Command) ([]file, error) {
	var list []file
	for _, name := range programs {
		at := filepath.Join(dirs["sbin"], name)
		if slices.Contains(absent, name) {
			if name == "holdfast-offline" { // holdfast-tools has its commands too
				list = append(list, file{path: at, link: "holdfast-tools"})
			}
			continue
		}
		if slices.Contains(daemons, name) {
			link := at
			at = filepath.Join(dirs["libexec"], name)
			if link != at {
				list = append(list, file{path: link, link: at})
			}
		}
		list = append(list, file{path: at, program: filepath.Join(bin, name)})
	}
	list = append(list, commands(filepath.Join(dirs["lib"], "sbin"), dirs["sbin"])...)
	list = append(list, links(agents.Names(), filepath.Join(dirs["ocf"], "resource.d/holdfast"), filepath.Join(dirs["sbin"], "holdfast-agents"))...)
	list = append(list, links([]string{"remote"}, filepath.Join(dirs["lib"], "resource.d/pacemaker"),
		filepath.Join(dirs["sbin"], "holdfast-agents"))...) // paths.FallbackAgents
	// The socket opens only on a cluster node. systemctl mask keeps it closed.
	list = append(list, file{path: filepath.Join(dirs["unit"], "sockets.target.wants", controlSocket),
		link: "../" + controlSocket})
	texts, err := carried(dirs)
	if err != nil {
		return nil, err
	}
	texts = slices.DeleteFunc(texts, func(f file) bool { // the units of absent programs
		unit := strings.TrimSuffix(filepath.Base(f.path), filepath.Ext(f.path))
		return filepath.Dir(f.path) == filepath.Clean(dirs["unit"]) &&
			(slices.Contains(absent, unit) || slices.Contains(absent, strings.TrimPrefix(unit, "holdfast-")))
	})
	completion, err := completions(dirs["share"], root)
	return slices.Concat(list, texts, completion), err
}

// controlSocket is the unit through which other nodes start and stop this one.
const controlSocket = "holdfast-control.socket"

// unitNames are the units that scripts, pcs and crmsh ask systemd about, start and stop. Both stand for the whole node: its heartbeat
// must not be stopped while resources run.
var unitNames = []string{"corosync.service", "pacemaker.service"}

// ofCommands lists the drop-in commands, and the node's unit, under the names that Pacemaker and Corosync give them.
func ofCommands(dirs map[string]string) []file {
	return slices.Concat(commands(dirs["sbin"], ""),
		links(tools.DaemonNames(), dirs["daemon"], filepath.Join(dirs["sbin"], "holdfast-tools")),
		links([]string{"controld", "remote"}, filepath.Join(dirs["ocf"], "resource.d/pacemaker"),
			filepath.Join(dirs["sbin"], "holdfast-agents")),
		links(unitNames, dirs["unit"], "holdfast.service"))
}

// listRemoteFiles lists what a remote node needs. Corosync's commands and sbd do not work there, and are left out.
func listRemoteFiles(dirs map[string]string, bin string) ([]file, error) {
	var list []file
	for _, name := range remotePrograms {
		list = append(list, file{path: filepath.Join(dirs["sbin"], name), program: filepath.Join(bin, name)})
	}
	dropIns := slices.Concat(commands(dirs["sbin"], ""), commands(filepath.Join(dirs["lib"], "sbin"), dirs["sbin"]))
	dropIns = slices.DeleteFunc(dropIns, func(f file) bool {
		return filepath.Base(f.path) == "sbd" || strings.HasPrefix(filepath.Base(f.path), "corosync")
	})
	texts, err := carried(dirs)
	texts = slices.DeleteFunc(texts, func(f file) bool {
		return !strings.HasPrefix(filepath.Base(f.path), "holdfast-remote.")
	})
	return slices.Concat(list, dropIns, texts, links(agents.Names(), filepath.Join(dirs["ocf"], "resource.d/holdfast"),
		filepath.Join(dirs["sbin"], "holdfast-agents"))), err
}

// commands are the drop-in commands in a directory, as links to the programs in another one.
func commands(dir, programs string) []file {
	links := tools.Links()
	var list []file
	for _, name := range slices.Sorted(maps.Keys(links)) {
		list = append(list, file{path: filepath.Join(dir, name), link: filepath.Join(programs, links[name])})
	}
	return list
}

func links(names []string, dir, target string) []file {
	list := make([]file, len(names))
	for i, name := range names {
		list[i] = file{path: filepath.Join(dir, name), link: target}
	}
	return list
}

// carried are the files that hcs carries with it. Units name the programs where they are installed.
func carried(dirs map[string]string) ([]file, error) {
	var list []file
	err := fs.WalkDir(conf.Files, ".", func(name string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		text, err := conf.Files.ReadFile(name)
		dir := filepath.Join(dirs["doc"], "examples")
		switch path.Dir(name) {
		case "systemd":
			dir = dirs["unit"]
			text = []byte(strings.NewReplacer(usual["sbin"]+"/", dirs["sbin"]+"/",
				usual["libexec"]+"/", dirs["libexec"]+"/").Replace(string(text)))
		case "firewalld":
			dir = dirs["firewalld"]
		case "man":
			dir = filepath.Join(dirs["man"], "man"+strings.TrimPrefix(path.Ext(name), "."))
		}
		list = append(list, file{path: filepath.Join(dir, path.Base(name)), text: text})
		return err
	})
	return list, err
}

// completions are the files with which shells complete command lines of hcs.
func completions(share string, root *cobra.Command) ([]file, error) {
	var bash, zsh, fish bytes.Buffer
	for _, err := range []error{root.GenBashCompletionV2(&bash, true), root.GenZshCompletion(&zsh), root.GenFishCompletion(&fish, true)} {
		if err != nil {
			return nil, fmt.Errorf("cannot write the shell completion of hcs: %w", err)
		}
	}
	return []file{
		{path: filepath.Join(share, "bash-completion/completions/hcs"), text: bash.Bytes()},
		{path: filepath.Join(share, "zsh/vendor-completions/_hcs"), text: zsh.Bytes()},
		{path: filepath.Join(share, "fish/vendor_completions.d/hcs.fish"), text: fish.Bytes()},
	}, nil
}
