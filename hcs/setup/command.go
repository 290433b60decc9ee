// Package setup is the command "node setup". It installs what a node needs beside the programs; make install does it with
// the same command.
package setup

import (
	"context"
	"debug/buildinfo"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/hcs/verb"
)

// options are those of the command.
type options struct {
	root, bin string
	commands  string
	remote    bool
	// dirs and overwrite are for make install, which has a variable for each directory and replaces what is there.
	dirs      map[string]string
	overwrite bool
}

// What --commands takes.
const (
	alsoCommands = "also"
	onlyCommands = "only"
)

// Command is "node setup".
func Command(s *session.Session) *cobra.Command {
	var o options
	var c *cobra.Command
	c = verb.New(verb.Verb{
		Use: "setup", Short: "Install the files that a cluster node needs on this machine", Min: 0, Max: 0,
		Long: `After go install this completes the installation. It copies the programs to /usr/sbin and
/usr/libexec/holdfast, and installs the systemd units, the agents ocf:holdfast:*, the man pages and shell
completion. Where they are missing, it creates the group haclient, whose members may administer the cluster, and the
user hacluster. It starts and enables nothing.

The command is idempotent, and also upgrades an older installation. Files of packages and of other programs are
never replaced: if one is in the way, nothing is changed. A running node uses the new version after hcs cluster stop
and hcs cluster start, and a remote node after systemctl reload holdfast-remote.`,
		Examples: `  go install ./cmd/...          # in a clone of the repository
  sudo $(go env GOPATH)/bin/hcs node setup`,
		Flags: func(f *pflag.FlagSet) {
			f.StringVar(&o.commands, "commands", "", "also install the drop-in commands, such as crm_mon and "+
				"cibadmin, under their Pacemaker and Corosync names; with =`only`, install nothing else")
			f.Lookup("commands").NoOptDefVal = alsoCommands
			f.BoolVar(&o.remote, "remote", false, "install only what a remote node needs: holdfast-remote, its unit, "+
				"the agents and Pacemaker's commands")
			f.StringVar(&o.root, "root", "/", "install below this `directory`, for a package or an image")
			f.StringVar(&o.bin, "bin-dir", "",
				"the `directory` to copy the programs from; the default is the directory of hcs")
			f.StringToStringVar(&o.dirs, "dirs", nil, "override the installation directories")
			f.BoolVar(&o.overwrite, "overwrite", false, "replace existing files")
			f.Lookup("dirs").Hidden, f.Lookup("overwrite").Hidden = true, true
		},
		Run: func(ctx context.Context, _ []string) error { return setUp(ctx, s, o, c.Root()) },
	})
	return c
}

// Done is what the command prints with --json.
type Done struct {
	// Installed are the files that were not there, Replaced those that were different.
	Installed []string `json:"installed"`
	Replaced  []string `json:"replaced"`
	// Accounts are the group and the user that were made.
	Accounts []string `json:"accounts"`
	// Removed are links that the packages of Corosync, Pacemaker and sbd had left in systemd's configuration.
	Removed []string `json:"removed,omitempty"`
}

func setUp(ctx context.Context, s *session.Session, o options, hcs *cobra.Command) error {
	files, err := wanted(s, o, hcs)
	if err != nil {
		return err
	}
	root, err := filepath.Abs(o.root)
	if err != nil {
		return err
	}
	changes, err := compare(root, files)
	if err != nil {
		return err
	}
	if !o.overwrite {
		if err := free(root, changes); err != nil {
			return err
		}
	}
	if err := write(changes, root == "/"); err != nil {
		return err
	}
	done := Done{Installed: []string{}, Replaced: []string{}, Accounts: []string{}}
	for _, c := range changes {
		if c.replace {
			s.Say("replaced  %s", c.at)
			done.Replaced = append(done.Replaced, c.at)
		} else {
			s.Say("installed %s", c.at)
			done.Installed = append(done.Installed, c.at)
		}
	}
	if o.commands != "" {
		if done.Removed, err = removeStaleLinks(root); err != nil {
			return failed(err)
		}
		for _, link := range done.Removed {
			s.Say("removed   %s", link)
		}
	}
	if len(changes) == 0 && len(done.Removed) == 0 {
		s.Say("Everything is already in place.")
	}
	if root == "/" && o.commands != onlyCommands {
		made, err := accounts(ctx, hasAccount, runProgram)
		for _, name := range made {
			s.Say("created   %s", name)
		}
		if done.Accounts = append(done.Accounts, made...); err != nil {
			return err
		}
	}
	if o.commands != "" { // after the accounts, which own some of the directories
		if err := createPeerDirectories(root); err != nil {
			return failed(err)
		}
		for _, path := range listAliasOverrides(root) {
			s.Warn("%s was written for the old stack, and now applies to holdfast.service or hides it; "+
				"remove it unless you mean that", path)
		}
	}
	if root == "/" && BySystemd(s) {
		if out, err := exec.CommandContext(ctx, "systemctl", "daemon-reload").CombinedOutput(); err != nil {
			return session.Fail(api.CodeError, "the files are in place, but systemd could not reload its units: %v\n"+
				"%s\nTry again with: systemctl daemon-reload", err, strings.TrimSpace(string(out)))
		}
		if err := reactivateNodeUnit(ctx); err != nil {
			return err
		}
	}
	if s.JSON {
		return s.PrintJSON(done)
	}
	return nil
}

// wanted lists what the options ask for.
func wanted(s *session.Session, o options, hcs *cobra.Command) ([]file, error) {
	dirs, err := directories(o.dirs)
	if err != nil {
		return nil, err
	}
	switch o.commands {
	case "", alsoCommands, onlyCommands:
	default:
		return nil, session.Fail(api.CodeUsage, "invalid --commands=%s: use --commands or --commands=only", o.commands)
	}
	if o.bin == "" {
		o.bin = filepath.Dir(s.Program)
	}
	if o.remote {
		if o.commands != "" {
			return nil, session.Fail(api.CodeUsage, "invalid --commands with --remote, which installs the commands anyway")
		}
		if err := complete(o.bin, remotePrograms); err != nil {
			return nil, err
		}
		return listRemoteFiles(dirs, o.bin)
	}
	var files []file
	if o.commands != onlyCommands {
		var present, absent []string
		for _, name := range programs {
			if optional[name] != "" && !isThere(filepath.Join(o.bin, name)) {
				absent = append(absent, name)
			} else {
				present = append(present, name)
			}
		}
		if err := complete(o.bin, present); err != nil {
			return nil, err
		}
		if files, err = ofNode(dirs, o.bin, absent, hcs); err != nil {
			return nil, err
		}
		for _, name := range absent {
			s.Warn("%s has no %s, so %s", o.bin, name, optional[name])
		}
	}
	if o.commands != "" {
		files = append(files, ofCommands(dirs)...)
	}
	return files, nil
}

// complete checks that a directory has these programs, all of one version.
func complete(bin string, programs []string) error {
	version, missing := "", []string(nil)
	for _, name := range programs {
		built, err := buildinfo.ReadFile(filepath.Join(bin, name))
		switch {
		case os.IsPermission(err):
			return failed(err)
		case err != nil || built.Main.Path != module:
			missing = append(missing, name)
		case version != "" && built.Main.Version != version:
			return session.Fail(api.CodeConfig, "the programs in %s have different versions: %s is %s, others are "+
				"%s. Install all from one clone: go install ./cmd/...",
				bin, name, built.Main.Version, version)
		default:
			version = built.Main.Version
		}
	}
	if len(missing) > 0 {
		return session.Fail(api.CodeNoInput, "%s has no %s. Install all programs from a clone: go install ./cmd/...", bin, strings.Join(missing, ", "))
	}
	return nil
}
