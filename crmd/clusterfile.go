package crmd

import (
	"bytes"
	"context"
	"fmt"
	"log/slog"
	"os"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/clusterfile"
	"github.com/holdfast-ha/holdfast/clusterfile/watch"
	"github.com/holdfast-ha/holdfast/crmd/controller"
	"github.com/holdfast-ha/holdfast/crmd/store"
	"github.com/holdfast-ha/holdfast/crmd/store/content"
	"github.com/holdfast-ha/holdfast/daemon/node"
	"github.com/holdfast-ha/holdfast/internal/atomicfile"
	"github.com/holdfast-ha/holdfast/internal/ipc"
	"github.com/holdfast-ha/holdfast/internal/paths"
)

// config is a cluster file with the sections that crmd reads of it. It is immutable.
type config struct {
	*clusterfile.File
	watch watch.Settings
}

// readFile reads what crmd needs of a cluster file.
func readFile(path string, text []byte) (*config, error) {
	c := &config{}
	file, err := clusterfile.Parse(path, text, c.read)
	c.File = file
	return c, err
}

// read takes the sections that only crmd has.
func (c *config) read(f *clusterfile.File) { c.watch = watch.Read(f) }

// throttles is what the file says of the throttle, as the machine takes it.
func (c *config) throttles() controller.ThrottleChanged {
	return controller.ThrottleChanged{All: c.watch.Throttle, Nodes: c.watch.NodeThrottle}
}

// clusterFile keeps this node's cluster file the one that the cluster agreed on.
type clusterFile struct {
	path      string
	node      string
	store     *store.Store
	control   *control
	corosync  *ipc.Client
	news      chan struct{} // capacity 1: there may be a new file
	now       atomic.Pointer[config]
	conf      string            // corosync.conf
	others    *clusterfile.File // what conf is to say; only run uses it
	written   string            // the text of conf as this crmd has made it; only run uses it
	behind    bool              // corosyncd has not read the file in force; only run uses it
	heartbeat time.Duration     // raft's, once the file has changed; only run uses it
	untold    string            // why that could not be written
	log       *slog.Logger
	level     *slog.LevelVar // of log; nil does not follow the file
}

// load is the file in force.
func (c *clusterFile) load() *config { return c.now.Load() }

// settings are what the file says of the observation of this node.
func (c *clusterFile) settings() *watch.Settings { return &c.load().watch }

// name is that of a configured node, "" for others.
func (c *clusterFile) name(id api.NodeID) string {
	for _, n := range c.load().Nodes {
		if n.ID == id {
			return n.Name
		}
	}
	return ""
}

// poke has the file compared with what the cluster agreed on.
func (c *clusterFile) poke() {
	select {
	case c.news <- struct{}{}:
	default:
	}
}

// run follows the cluster until ctx ends. It has a goroutine of its own, because a write may take as long as a bad disk makes
// it take.
func (c *clusterFile) run(ctx context.Context) {
	var done content.File // not its version alone: where this node discarded its log, another file may have the same
	started := c.load().Cluster
	c.others = c.load().File
	failed := ""
	for {
		again := time.Hour
		if f := c.store.File(); f.Text != "" && f != done {
			if next := withPorts(f.Text, started); next != "" {
				again = fileRetry
				c.keepPorts(ctx, f, next)
			} else if err := c.take(ctx, f); err == nil {
				done, failed = f, ""
			} else {
				again = fileRetry
				if err.Error() != failed && ctx.Err() == nil {
					failed = err.Error()
					c.log.Error("cannot apply the new cluster file on this node yet; will retry",
						"version", f.Version, "err", err)
				}
			}
		}
		c.tellOthers()
		c.retimeRaft(ctx) // last, because it may wait for an election
		select {
		case <-c.news:
		case <-time.After(min(again, othersPause)):
		case <-ctx.Done():
			return
		}
	}
}

// fileRetry is the pause before a file is looked at again that could not come into effect, because of a full disk for example, or
// because corosyncd still had a member that is not in it.
const fileRetry = time.Second

// keepPorts has the cluster agree on the ports with which its nodes were started: they are changed in the files of nodes
// that are stopped, and those of who leads are meant. Nobody takes a file with others.
func (c *clusterFile) keepPorts(ctx context.Context, f content.File, next string) {
	if c.store.Leader() != c.node {
		c.log.Debug("the ports in the replicated cluster file differ from those this node started with; the DC "+
			"decides which apply", "version", f.Version)
		return
	}
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	change := content.SetFile{File: content.File{Version: f.Version + 1, Text: next}}
	if err := c.store.ProposeFor(ctx, clusterRequest(c.node, "adopt changed ports"), change); err != nil {
		c.log.Warn("the cluster has not adopted the ports that this node started with", "err", err)
	}
}

// withPorts is the text of a cluster file with the ports of own, "" when it has them.
func withPorts(text string, own clusterfile.Cluster) string {
	agreed, err := clusterfile.Parse("cluster.toml", []byte(text))
	if err != nil || agreed.Cluster == own || agreed.Cluster.Name != own.Name {
		return ""
	}
	var changed []clusterfile.Setting
	for _, p := range []struct {
		key       string
		was, port int
	}{{"port", agreed.Cluster.Port, own.Port}, {"crmd_port", agreed.Cluster.CRMPort, own.CRMPort}, {"fenced_port", agreed.Cluster.FencedPort, own.FencedPort}} {
		if p.was != p.port {
			changed = append(changed, clusterfile.Setting{Key: p.key, Value: strconv.Itoa(p.port)})
		}
	}
	return clusterfile.Set(text, "cluster", changed)
}

// take writes the cluster file, takes the throttle's settings from it, and has corosyncd read it. A file that is there
// already is not in force for that: whoever runs hcs apply may have changed it in its place. After an error it has to be
// called again.
func (c *clusterFile) take(ctx context.Context, f content.File) error {
	old, err := os.ReadFile(c.path)
	if written := err == nil && string(old) == f.Text; !written || c.load().Text != f.Text {
		parsed, err := readFile(c.path, []byte(f.Text))
		if err != nil {
			c.log.Error("cannot parse the replicated cluster file; keeping the local one",
				"version", f.Version, "err", err)
			return nil
		}
		if !written {
			c.saveLocalEdit(old)
			if err := atomicfile.Write(c.path, []byte(f.Text), 0o640); err != nil {
				return err
			}
		}
		c.others, c.behind, c.heartbeat = parsed.File, true, raftHeartbeat(parsed)
		node.SetLevel(c.level, parsed.File)
		// One call: a step between the file and the throttle would tune this host with the old limits, and no later one would.
		err = c.control.calls.Post(func(now time.Time) {
			c.now.Store(parsed)
			c.control.step(now, parsed.throttles())
		})
		if err != nil {
			return nil // the daemon ends
		}
		c.log.Info("the cluster file has changed", "version", f.Version)
	}
	c.saveLastGood(f.Text)
	if !c.behind {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	if err := c.corosync.Call(ctx, "POST", api.PathReload, nil, nil); err != nil {
		return fmt.Errorf("corosyncd has not reloaded it: %w", err)
	}
	c.behind = false
	return nil
}

// saveLocalEdit keeps the text of the file that is about to be replaced, unless that is what the cluster had applied.
func (c *clusterFile) saveLocalEdit(text []byte) {
	if good, err := os.ReadFile(c.path + paths.LastGoodSuffix); err != nil || len(text) == 0 || bytes.Equal(text, good) {
		return
	}
	path := c.path + paths.UnappliedSuffix
	if err := atomicfile.Write(path, text, 0o600); err != nil { // the cluster's votes and addresses must still apply
		c.log.Error("cannot save the unapplied edit of the cluster file; replacing it anyway", "err", err)
		return
	}
	c.log.Warn("replacing a cluster file that was edited but not applied", "saved", path)
}

// saveLastGood updates the copy for node.ReadFileOrLastGood.
func (c *clusterFile) saveLastGood(text string) {
	path := c.path + paths.LastGoodSuffix
	if old, _ := os.ReadFile(path); string(old) == text { // an unreadable copy is replaced
		return
	}
	if err := atomicfile.Write(path, []byte(text), 0o600); err != nil {
		_ = os.Remove(path) // an outdated copy may have the wrong votes
		c.log.Warn("cannot save a copy of the cluster file", "err", err)
	}
}

// retimeRaft makes raft's election timeout follow the token of the file in force.
func (c *clusterFile) retimeRaft(ctx context.Context) {
	if c.heartbeat == 0 {
		return
	}
	if err := c.store.SetHeartbeat(ctx, c.heartbeat); err != nil && ctx.Err() == nil {
		c.log.Warn("cannot apply the new token to raft's election timeout", "err", err)
	}
}
