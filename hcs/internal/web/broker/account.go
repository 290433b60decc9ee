package broker

import (
	"context"
	"os"
	"os/exec"
	"os/user"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/hcs/internal/web/protocol"
	"github.com/holdfast-ha/holdfast/internal/ipc"
)

// Account is a user of the operating system.
type Account struct {
	UID uint32
	// Groups begins with the primary group.
	Groups   []uint32
	AuditUID string
}

// LookupAccount reads this node's user database on every request, so that deleting a user, or removing one from the
// group haclient, ends all their logins here. It goes by name, like the ACLs: uids may differ between the nodes.
func LookupAccount(login protocol.Login) (Account, error) {
	account := Account{AuditUID: login.AuditUID}
	if login.AuditUID == "" && login.AuditUser != "" {
		if u, err := user.Lookup(login.AuditUser); err == nil {
			account.AuditUID = u.Uid
		}
	}
	if login.UID == 0 {
		return account, nil
	}
	id, groups := lookupUser(login.User)
	uid, _ := strconv.ParseUint(id, 10, 32) // 0 for an unknown user
	if account.UID = uint32(uid); uid != 0 && int(uid) == os.Geteuid() {
		return account, nil
	}
	admins, err := user.LookupGroup(ipc.AdminGroup)
	if err != nil || uid == 0 || !slices.Contains(groups, admins.Gid) {
		return account, ipc.Errorf(protocol.CodeUnauthenticated,
			"not logged in: %s is not a user in the group %s on this node", login.User, ipc.AdminGroup)
	}
	for _, text := range groups {
		if gid, err := strconv.ParseUint(text, 10, 32); err == nil {
			account.Groups = append(account.Groups, uint32(gid))
		}
	}
	return account, nil
}

// lookupUser returns the uid and the groups of a name as the daemons use it. There are none for an unknown user.
func lookupUser(name string) (uid string, groups []string) {
	if u, err := user.Lookup(name); err == nil {
		others, _ := u.GroupIds() // without them, their permissions do not apply
		return u.Uid, append([]string{u.Gid}, others...)
	}
	// A static program sees only /etc/passwd, and names other users by their uid. id(1) also asks LDAP and the like.
	if _, err := strconv.ParseUint(name, 10, 32); err != nil {
		return "", nil
	}
	if _, err := user.LookupId(name); err == nil { // on this node, the number belongs to a local user
		return "", nil
	}
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
	defer cancel()
	out, err := exec.CommandContext(ctx, "id", "-G", name).Output()
	if err != nil {
		return "", nil
	}
	return name, strings.Fields(string(out))
}
