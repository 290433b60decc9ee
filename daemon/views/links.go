package views

import (
	"context"
	"net/netip"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/internal/ipc"
	"github.com/holdfast-ha/holdfast/internal/mesh"
)

// linksRetry is the pause between two attempts to watch the links. An older corosyncd does not offer that.
const linksRetry = 500 * time.Millisecond

// followLinks keeps Config.Links up to date until ctx ends. While corosyncd is away, the last state stays in force.
func (f *Follower) followLinks(ctx context.Context) {
	for ctx.Err() == nil {
		// Run reports a corosyncd that cannot be reached.
		var all []api.LinkStatus
		_ = ipc.Watch(ctx, f.cfg.Corosync, api.PathLinkChanges+"?delta=1", func(news []api.LinkStatus) error {
			all = slices.DeleteFunc(all, func(old api.LinkStatus) bool {
				return slices.ContainsFunc(news, func(l api.LinkStatus) bool { return l.Node == old.Node })
			})
			all = append(all, news...)
			f.cfg.Links.Update(meshLinks(all))
			return nil
		})
		select {
		case <-time.After(linksRetry):
		case <-ctx.Done():
		}
	}
}

func meshLinks(list []api.LinkStatus) []mesh.Link {
	var links []mesh.Link
	for _, l := range list {
		local, _ := netip.ParseAddr(l.Local) // without it, the kernel chooses
		if remote, err := netip.ParseAddr(l.Remote); err == nil && remote != local {
			links = append(links, mesh.Link{Node: uint32(l.Node), Local: local, Remote: remote, Up: l.Connected,
				Priority: l.Priority, LastHeard: time.UnixMilli(l.LastHeard), MTU: l.PathMTU, Disabled: !l.Enabled})
		}
	}
	return links
}
