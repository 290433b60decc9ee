package vg

import (
	"context"
	"fmt"

	"github.com/holdfast-ha/holdfast/resource-agents/ocf"
)

// lvmlockd is the access mode of a shared volume group, whose volumes are active on several nodes.
const lvmlockd = "lvmlockd"

func isShared(c *ocf.Call) bool { return c.Text("vg_access_mode") == lvmlockd }

// acquire makes the volume group usable on this node, and returns the arguments of vgchange that activate it.
func (l lvm) acquire(ctx context.Context, g *group) ([]string, error) {
	if !isShared(l.call) {
		config, err := l.claim(ctx, g)
		return append(config, "-ay"), err
	}
	if _, err := l.run(ctx, "vgchange", "--lockstart", g.name); err != nil {
		return nil, fmt.Errorf("cannot start the lockspace of %s (DLM and lvmlockd must run): %w", g.name, err)
	}
	return []string{"-asy"}, nil
}

// release follows the deactivation. A lockspace that stayed would keep lvmlockd and DLM from stopping.
func (l lvm) release(ctx context.Context, name string) error {
	if !isShared(l.call) {
		return l.untag(ctx, name)
	}
	if _, err := l.run(ctx, "vgchange", "--lockstop", name); err != nil {
		l.call.Logf("cannot stop the lockspace of %s: %v", name, err)
	}
	return nil
}
