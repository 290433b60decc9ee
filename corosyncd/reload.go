package corosyncd

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/clusterfile"
	"github.com/holdfast-ha/holdfast/daemon/node"
	"github.com/holdfast-ha/holdfast/internal/ipc"
)

// reload reads the cluster file again and takes over what can change at run time. On an error nothing changes.
func (d *Daemon) reload(ctx context.Context) error {
	read, err := node.ReadFile(d.cfg.Dirs)
	if err != nil {
		return ipc.Errorf(api.CodeConfig, "%v", err)
	}
	file := read.Load()
	if err := d.changeable(file); err != nil {
		return ipc.Errorf(api.CodeConfig, "%s: %v", d.cfg.Dirs.ClusterFile(), err)
	}
	if err := d.links.Prepare(file.Node(d.self.Name).Links); err != nil {
		return ipc.Errorf(api.CodeConfig, "%s: node %s: %v", d.cfg.Dirs.ClusterFile(), d.self.Name, err)
	}
	cfg := d.engineConfig(file)
	err = d.core.do(ctx, func() {
		now := time.Now()
		d.core.act(now, d.core.engine.Reconfigure(now, cfg))
	})
	if err != nil {
		return err
	}
	d.use(file)
	d.gossip.SetToken(file.Totem.Effective())
	if err := d.device.Use(ctx, d.deviceSettings(file)); err != nil {
		return err
	}
	if err := d.reloadKeys(ctx); err != nil {
		return err
	}
	d.cfg.Log.Info("applied the changed cluster file", "nodes", len(file.Nodes), "token", file.Totem.Effective())
	return nil
}

// changeable says why a file cannot be taken over without a restart.
func (d *Daemon) changeable(next *clusterfile.File) error {
	var errs []error
	now := d.file.Load()
	if next.Cluster != now.Cluster {
		errs = append(errs, errors.New("the cluster's name and ports change only when every node is stopped"))
	}
	self := next.Node(d.self.Name)
	if self == nil || self.ID != d.self.ID {
		errs = append(errs, fmt.Errorf("this node's name and id (%s, %d) change only with a restart of its corosyncd", d.self.Name, d.self.ID))
	}
	others := slices.Clone(d.core.latest.Load().Members)
	others = slices.DeleteFunc(others, func(m api.Member) bool { return m.ID == d.self.ID })
	return errors.Join(append(errs, next.KeepsMembers(others))...)
}
