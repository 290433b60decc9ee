// Package access answers for every socket of a node whether a caller may make a request.
//
// root, hacluster and the user as whom the daemon runs may do everything. Others who can open the sockets, the members of
// the group haclient, may do everything while access control is off; while it is on, what the access control lists in the
// CIB say. crmd has the CIB. It leaves the part that the other daemons need in a file, which they go by also when crmd does
// not run; where there is none yet, they refuse what needs a right.
package access

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/acl"
	"github.com/holdfast-ha/holdfast/internal/atomicfile"
	"github.com/holdfast-ha/holdfast/internal/ipc"
	"github.com/holdfast-ha/holdfast/internal/paths"
)

// Decide answers by a policy.
func Decide(p acl.Policy, who ipc.Caller, needs ipc.Right) error {
	switch {
	case exempt(who), needs == ipc.Anyone:
		return nil
	case needs == ipc.Reader && p.Reads(who.User, who.Groups), needs == ipc.Administrator && p.Writes(who.User, who.Groups):
		return nil
	case needs == ipc.Reader:
		return ipc.Errorf(api.CodePermission, "Permission denied: access control is on, and user %s has no role that may read the CIB (/cib)", who.User)
	}
	return ipc.Errorf(api.CodePermission, "Permission denied: access control is on, and user %s has no role that "+
		"may write the whole CIB (/cib)", who.User)
}

func exempt(who ipc.Caller) bool { return who.Self || acl.Exempt(who.User) }

func file(dirs paths.Dirs) string { return filepath.Join(dirs.Run, "access.json") }

// Tell leaves the policy for the daemons that have no CIB.
func Tell(dirs paths.Dirs, p acl.Policy) error {
	raw, err := json.Marshal(p)
	if err != nil {
		return err
	}
	return atomicfile.Write(file(dirs), raw, 0o600)
}

// Told is the gate of a daemon that has no CIB: it goes by what crmd told last.
func Told(dirs paths.Dirs) ipc.Gate {
	return func(who ipc.Caller, needs ipc.Right) error {
		if exempt(who) {
			return nil
		}
		p, err := read(file(dirs))
		if errors.Is(err, fs.ErrNotExist) {
			return ipc.Errorf(api.CodePermission, "Permission denied: crmd has not run on this node since it "+
				"booted, so the permissions of user %s are unknown; run the command as root", who.User)
		} else if err != nil {
			return ipc.Errorf(api.CodePermission, "Permission denied: cannot determine the permissions of user %s: %v",
				who.User, err)
		}
		return Decide(p, who, needs)
	}
}

// Hides reports whether access control hides a fence device from a caller, by what crmd told last.
func Hides(dirs paths.Dirs, who ipc.Caller) func(device string) bool {
	if exempt(who) {
		return func(string) bool { return false }
	}
	p, err := read(file(dirs))
	return func(device string) bool { return err != nil || p.Hides(who.User, who.Groups, device) }
}

func read(path string) (p acl.Policy, err error) {
	raw, err := os.ReadFile(path)
	if err != nil {
		return p, err
	}
	if err := json.Unmarshal(raw, &p); err != nil {
		return p, fmt.Errorf("%s: %w", path, err)
	}
	return p, nil
}
