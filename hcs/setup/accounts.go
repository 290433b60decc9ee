package setup

import (
	"context"
	"fmt"
	"os/exec"
	"os/user"
	"strings"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/hcs/session"
)

// The group may talk to the daemons, and alert agents run as the user. Pacemaker's packages make both too.
const (
	group  = "haclient"
	member = "hacluster"
)

// accounts makes the group and the user where they are missing, and returns what it has made.
func accounts(ctx context.Context, there func(name string) bool, run func(ctx context.Context, name string, args ...string) error) ([]string, error) {
	var made []string
	for _, a := range []struct {
		name string
		add  []string
	}{
		{group, []string{"groupadd", "--system", group}},
		{member, []string{"useradd", "--system", "--gid", group, "--home-dir", "/var/lib/holdfast", "--no-create-home",
			"--shell", "/usr/sbin/nologin", member}},
	} {
		if there(a.name) {
			continue
		}
		if err := run(ctx, a.add[0], a.add[1:]...); err != nil {
			return made, session.Fail(api.CodeError, "the files are in place, but %s is missing and cannot be "+
				"created: %v\nCreate it with: %s", a.name, err, strings.Join(a.add, " "))
		}
		made = append(made, a.name)
	}
	return made, nil
}

// hasAccount reports whether this machine knows a group or a user of that name.
func hasAccount(name string) bool {
	if name == group {
		_, err := user.LookupGroup(name)
		return err == nil
	}
	_, err := user.Lookup(name)
	return err == nil
}

func runProgram(ctx context.Context, name string, args ...string) error {
	if out, err := exec.CommandContext(ctx, name, args...).CombinedOutput(); err != nil {
		return fmt.Errorf("%w %s", err, strings.TrimSpace(string(out)))
	}
	return nil
}
