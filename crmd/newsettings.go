package crmd

import (
	"context"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/clusterfile"
	"github.com/holdfast-ha/holdfast/internal/ipc"
)

// listNewSettings returns the settings of a cluster file that commit 0de2ac97 cannot read. A node of that version would
// stop following the cluster's file.
func listNewSettings(f *clusterfile.File) (names []string) {
	if f.HealthCheck.Configured {
		names = append(names, "health_check")
	}
	if f.CPG.Configured {
		names = append(names, "cpg")
	}
	if f.Web.Configured {
		names = append(names, "web")
	}
	for _, key := range []string{"mode", "cluster_limit"} {
		isOnNode := func(n clusterfile.Node) bool { return n.Rest.Table("throttle").Has(key) }
		if f.Rest.Table("throttle").Has(key) || slices.ContainsFunc(f.Nodes, isOnNode) {
			names = append(names, "throttle."+key)
		}
	}
	return append(names, f.ListRemoteSettings()...)
}

// checkNewSettings refuses a change that adds such settings while a member is too old for them.
func (a *abilities) checkNewSettings(ctx context.Context, now, next *clusterfile.File) error {
	known := listNewSettings(now)
	added := slices.DeleteFunc(listNewSettings(next), func(name string) bool { return slices.Contains(known, name) })
	needed := protocolGroups
	if slices.ContainsFunc(next.ListRemoteSettings(), func(name string) bool { return slices.Contains(added, name) }) {
		needed = protocolRemote
	}
	for _, m := range a.view().Members {
		if m.Name == a.node || len(added) == 0 {
			continue
		}
		if p, err := fetchProtocol(ctx, a.client(m.Name)); err == nil && p.Version < needed {
			return ipc.Errorf(api.CodeConfig, "cannot set %s: the version of Holdfast on %s cannot read it; "+
				"upgrade that node first", strings.Join(added, ", "), m.Name)
		}
	}
	return nil
}
