// Package account finds the user as whom an agent runs a service.
package account

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"os/user"
	"strconv"
	"strings"
	"syscall"
)

// User is a user of the operating system.
type User struct {
	Credential *syscall.Credential
	Home       string
}

// UnknownError means that the node does not know a user. An outage of a directory service looks the same.
type UnknownError struct{ Name string }

func (e *UnknownError) Error() string { return "this node has no user " + e.Name }

// LookupLocal starts no process. In a static program it reads only /etc/passwd and /etc/group.
func LookupLocal(name string) (User, error) {
	u, err := user.Lookup(name)
	if err != nil {
		return User{}, err
	}
	groups, _ := u.GroupIds() // the primary group is enough for most services
	return parseUser(name, u.Uid, u.Gid, u.HomeDir, groups)
}

// Lookup runs the system's commands, which also ask directory services such as LDAP.
func Lookup(ctx context.Context, name string) (User, error) {
	entry, err := exec.CommandContext(ctx, "getent", "passwd", "--", name).Output()
	fields := strings.Split(strings.TrimSpace(string(entry)), ":")
	if err != nil || len(fields) < 6 {
		return User{}, &UnknownError{name}
	}
	groups, err := exec.CommandContext(ctx, "id", "-G", "--", name).Output()
	if err != nil {
		return User{}, fmt.Errorf("cannot look up the groups of user %s: %w", name, err)
	}
	return parseUser(name, fields[2], fields[3], fields[5], strings.Fields(string(groups)))
}

func parseUser(name, uid, gid, home string, groups []string) (_ User, err error) {
	parseID := func(text string) uint32 {
		id, invalid := strconv.ParseUint(text, 10, 32)
		err = errors.Join(err, invalid)
		return uint32(id)
	}
	credential := &syscall.Credential{Uid: parseID(uid), Gid: parseID(gid)}
	for _, group := range groups {
		credential.Groups = append(credential.Groups, parseID(group))
	}
	if err != nil {
		return User{}, fmt.Errorf("user %s: %w", name, err)
	}
	return User{credential, home}, nil
}
