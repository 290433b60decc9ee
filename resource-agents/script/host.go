package script

import (
	"context"
	"os"
	"regexp"

	"github.com/holdfast-ha/holdfast/resource-agents/ocf"
)

// plainProgram matches a command line that begins with the name or the path of a program.
var plainProgram = regexp.MustCompile(`^\s*([\w./+-]+)(\s|$)`)

// checkHost looks for the program of each command as its user, in its working directory.
func checkHost(ctx context.Context, c *ocf.Call) error {
	null, err := os.OpenFile(os.DevNull, os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	defer null.Close()
	// A start may create what the other commands need.
	for _, name := range []string{"command", "start"} {
		m := plainProgram.FindStringSubmatch(c.Text(name))
		if m == nil {
			continue
		}
		const find = `p=$(command -v -- "$PROGRAM") && case $p in */*) test -x "$p" ;; esac`
		cmd, err := shell(ctx, c, find, null, "PROGRAM="+m[1])
		if err != nil {
			return err
		}
		if err := cmd.Start(); err != nil {
			return ocf.Errorf(ocf.ErrPerm, "cannot run a command in %s: %v", cmd.Dir, err)
		}
		if cmd.Wait() != nil {
			return ocf.Errorf(ocf.ErrInstalled, "the program %s is missing, or its user may not execute it", m[1])
		}
	}
	return nil
}
