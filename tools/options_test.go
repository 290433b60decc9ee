package tools

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/internal/paths"
	"github.com/holdfast-ha/holdfast/internal/testtier"
	"github.com/holdfast-ha/holdfast/tools/cli"
)

// searchPath is where commands are. It is kept from before testscript puts ours there, under the same names.
var searchPath = os.Getenv("PATH")

// peerCommand finds Pacemaker's command of that name, "" when it is not installed.
func peerCommand(name string) string {
	for _, dir := range filepath.SplitList(searchPath) {
		path := filepath.Join(dir, name)
		if info, err := os.Stat(path); err == nil && info.Mode()&0o111 != 0 {
			return path
		}
	}
	return ""
}

// listedOption is an option in a help text, with its short and its long form.
var listedOption = regexp.MustCompile(`(?m)^ +(?:(-[^ -])(?:, |[ =]))?(--[a-zA-Z][\w-]*)?`)

// TestOptions_AreAllThatPacemakerHas gives each option in the help of Pacemaker's commands to ours, with unknown ones behind it, so
// that nothing is done.
func TestOptions_AreAllThatPacemakerHas(t *testing.T) {
	testtier.Full(t)
	compared := 0
	for _, c := range program.Commands {
		path := peerCommand(c.Name)
		if path == "" || strings.HasPrefix(c.Name, "corosync") || c.Name == "sbd" || c.Name == "crm_report" || c.Name == "cibsecret" {
			continue // their help has another form
		}
		help := ""
		for _, all := range []string{"--help-all", "--help"} {
			cmd := exec.Command(path, all)
			cmd.Env = []string{"LC_ALL=C", "PATH=" + searchPath, "CIB_file=/dev/null"}
			if out, err := cmd.Output(); err == nil {
				help = string(out)
				break
			}
		}
		if help == "" {
			continue // a program that does not run here
		}
		t.Run(c.Name, func(t *testing.T) {
			for _, o := range listedOption.FindAllStringSubmatch(help, -1) {
				for _, spelling := range o[1:] {
					if spelling != "" {
						compared++
						knows(t, c, spelling)
					}
				}
			}
		})
	}
	if compared == 0 {
		t.Skip("Pacemaker's commands are not installed")
	}
	t.Logf("%d spellings", compared)
}

// knows checks that a command has an option.
func knows(t *testing.T, c cli.Command, option string) {
	t.Helper()
	dir := t.TempDir()
	var said strings.Builder
	env := &cli.Env{
		Name: c.Name, Args: []string{option, "--no-such-option", "--nor-this-one"}, Stdin: strings.NewReader(""), Stdout: &said, Stderr: &said,
		Getenv: func(string) string { return "" }, Dirs: paths.Dirs{Etc: dir, Run: dir, Var: dir},
	}
	c.Run(context.Background(), env)
	if strings.Contains(strings.ToLower(said.String())+"\n", "unknown option "+strings.ToLower(option)+"\n") {
		t.Errorf("%s is not known", option)
	}
}
