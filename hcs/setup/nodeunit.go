package setup

import (
	"context"
	"os/exec"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/hcs/session"
)

// reactivateNodeUnit restores the state of holdfast.service on a running node. When a reload turns pacemaker.service
// into its alias, systemd may give it the saved state of that inactive unit. The next shutdown would then not stop the
// resources, and the node would be fenced.
func reactivateNodeUnit(ctx context.Context) error {
	state, _ := exec.CommandContext(ctx, "systemctl", "is-active", "holdfast-crmd.service", "holdfast.service").Output()
	if string(state) != "active\ninactive\n" {
		return nil
	}
	if out, err := exec.CommandContext(ctx, "systemctl", "start", "holdfast.service").CombinedOutput(); err != nil {
		return session.Fail(api.CodeError, "cannot reactivate holdfast.service on this running node: %v\n%s", err, out)
	}
	return nil
}
