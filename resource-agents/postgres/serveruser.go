package postgres

import (
	"context"
	"fmt"
	"syscall"
	"time"

	"github.com/holdfast-ha/holdfast/resource-agents/internal/account"
)

// directoryTimeout is how long an action waits for a directory service such as LDAP.
const directoryTimeout = 5 * time.Second

// lookupUser prefers /etc/passwd, so that a local user depends on no directory service.
func (x programs) lookupUser() (account.User, error) {
	if u, err := account.LookupLocal(x.call.Text("user")); err == nil {
		return u, nil
	}
	return x.directoryUser()
}

func (x programs) queryDirectoryUser() (account.User, error) {
	ctx, cancel := context.WithTimeout(context.Background(), directoryTimeout)
	defer cancel()
	return account.Lookup(ctx, x.call.Text("user"))
}

// account is the user as whom the server runs.
func (x dataDir) account() (*syscall.Credential, error) {
	u, err := x.programs().lookupUser()
	if err != nil {
		var s syscall.Stat_t // a running server outlives its user's entry, and is no less healthy
		isRunning := x.process().postmaster() != 0
		if isRunning && syscall.Lstat(x.file("postmaster.pid"), &s) == nil && min(s.Uid, s.Gid) > 0 {
			return &syscall.Credential{Uid: s.Uid, Gid: s.Gid}, nil
		}
		return nil, fmt.Errorf("the server's user: %w", err)
	}
	if u.Credential.Uid == 0 {
		return nil, fmt.Errorf("%s does not run as user %s", x.name(), x.call.Text("user"))
	}
	return u.Credential, nil
}

// home is the home directory of the server's user, "" if that is unknown.
func (x programs) home() string {
	u, _ := x.lookupUser()
	return u.Home
}
