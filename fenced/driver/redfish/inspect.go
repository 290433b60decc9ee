package redfish

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/api"
)

// resetPrivilege is what Redfish's privilege registry requires for ComputerSystem.Reset.
const resetPrivilege = "ConfigureComponents"

// maxAccounts bounds the search for the device's own account.
const maxAccounts = 32

func (s *system) Identify(context.Context) api.MachineID { return s.machine }

func (s *system) Inspect(ctx context.Context) api.FenceObservation {
	o := api.FenceObservation{Outlet: strings.TrimSuffix(s.path, "/"), Machine: s.machine}
	if _, err := s.resetType(s.offType); err != nil {
		o.Problem = err.Error()
		return o
	}
	switch role, privileges := s.privileges(ctx); {
	case privileges == nil:
		o.Caveat = fmt.Sprintf("the BMC does not report whether user %q may reset the system", s.user)
	case !slices.Contains(privileges, resetPrivilege):
		o.Problem = fmt.Sprintf("user %q has the role %s on BMC %s, which cannot reset a system; "+
			"give it the role Operator or Administrator", s.user, role, s.address)
	}
	return o
}

// standardRoles have privileges that the Redfish specification fixes.
var standardRoles = map[string][]string{
	"Administrator": {resetPrivilege}, "Operator": {resetPrivilege}, "ReadOnly": {"Login"},
}

// privileges returns the role of the device's account and what it allows; nil when the BMC does not tell, as for an
// LDAP user. Trying a reset would be the only other way to find out.
func (c *client) privileges(ctx context.Context) (role string, privileges []string) {
	get := func(path string, out any) bool {
		if path == "" {
			return false
		}
		_, err := c.do(ctx, http.MethodGet, path, nil, out)
		return err == nil
	}
	var service struct{ Accounts link }
	var accounts struct{ Members []link }
	if !get(c.accounts, &service) || !get(service.Accounts.ID, &accounts) {
		return "", nil
	}
	for _, m := range accounts.Members[:min(len(accounts.Members), maxAccounts)] {
		var account struct {
			UserName string
			Role     string `json:"RoleId"`
			Links    struct{ Role link }
		}
		if !get(m.ID, &account) || account.UserName != c.user {
			continue // an account without ConfigureUsers can read only itself
		}
		if known, ok := standardRoles[account.Role]; ok {
			return account.Role, known
		}
		var custom struct{ AssignedPrivileges, OemPrivileges []string }
		if !get(account.Links.Role.ID, &custom) ||
			len(custom.OemPrivileges) > 0 && !slices.Contains(custom.AssignedPrivileges, resetPrivilege) {
			return account.Role, nil // a vendor's own privilege may allow it
		}
		return account.Role, custom.AssignedPrivileges
	}
	return "", nil
}
