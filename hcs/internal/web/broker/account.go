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

// LookupAccount reads the user database on every request, so that deleting a user, or removing one from the group
// haclient, ends all their logins.
func LookupAccount(login protocol.Login) (Account, error) {
	account := Account{UID: login.UID, AuditUID: login.AuditUID}
	if login.UID == 0 || int(login.UID) == os.Geteuid() {
		return account, nil
	}
	name, groups := lookupUser(strconv.FormatUint(uint64(login.UID), 10))
	admins, err := user.LookupGroup(ipc.AdminGroup)
	if err != nil || name != login.User || !slices.Contains(groups, admins.Gid) {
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

// lookupUser returns the name that the daemons use for a uid, and its groups. There are none for an unknown user.
func lookupUser(uid string) (name string, groups []string) {
	if u, err := user.LookupId(uid); err == nil {
		others, _ := u.GroupIds() // without them, their permissions do not apply
		return u.Username, append([]string{u.Gid}, others...)
	}
	// A static program sees only /etc/passwd. id(1) also asks LDAP and the like.
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
	defer cancel()
	out, err := exec.CommandContext(ctx, "id", "-G", uid).Output()
	if err != nil {
		return uid, nil
	}
	return uid, strings.Fields(string(out))
}
