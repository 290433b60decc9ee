package fenced

import (
	"context"
	"net/http"
	"path/filepath"
	"slices"
	"testing"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/tests/fencetest"
)

// cluster is several fenced daemons in this process.
type cluster struct {
	*fencetest.Cluster
	nodes map[string]*testNode
}

// testNode is one of them.
type testNode struct {
	*fencetest.Node
	daemon *Daemon
}

// newCluster makes the nodes and starts their daemons; all of them are members. Background probes and inspections are
// disabled, so that the agents are called only for what the test requests.
func newCluster(t *testing.T, names ...string) *cluster {
	t.Helper()
	daemons := make(map[string]*testNode)
	for _, name := range names {
		daemons[name] = &testNode{}
	}
	c := &cluster{nodes: daemons}
	start := func(n *fencetest.Node) (fencetest.Daemon, error) {
		d, err := New(Config{Dirs: n.Dirs, Log: n.Log(), AgentDirs: []string{n.Dir}, Listen: "127.0.0.1:0", Resolve: n.Resolve, SBD: machine(t, filepath.Join(n.Dirs.Var, "machine"))})
		daemons[n.Name].Node, daemons[n.Name].daemon = n, d
		return d, err
	}
	c.Cluster = fencetest.New(t, fencetest.Options{Sections: "[fencing]\nprobe = \"0\"\n", Make: start}, names...)
	return c
}

// device makes a device of the test's agent for the named targets.
func (c *cluster) device(id, hosts string, params ...string) api.FenceDevice {
	d := api.FenceDevice{ID: id, Agent: "fence_test", Params: map[string]string{"dir": c.Dir, "pcmk_host_list": hosts}}
	for i := 0; i+1 < len(params); i += 2 {
		d.Params[params[i]] = params[i+1]
	}
	if mode := d.Params["mode"]; mode != "" { // of every action that switches
		d.Params["on"], d.Params["off"], d.Params["reboot"] = mode, mode, mode
		delete(d.Params, "mode")
	}
	return d
}

// configure gives the node these devices and waits until they are usable.
func (n *testNode) configure(devices ...api.FenceDevice) {
	n.T.Helper()
	n.Must(http.MethodPut, api.PathFenceConfig, api.FenceConfig{Version: "0.1.0", Enabled: true, Action: "reboot", Timeout: 20000, Devices: devices}, nil)
	n.Eventually("agents are known", func() bool {
		s, err := query(context.Background(), n.daemon, func() bool {
			return !slices.ContainsFunc(n.daemon.state.exec.Devices(), func(d api.FenceDeviceStatus) bool { return d.Error != "" })
		})
		return err == nil && s
	})
}

// fence asks for a fence and waits for the outcome.
func (n *testNode) fence(target, action string, change ...func(*api.FenceRequest)) (api.FenceResult, error) {
	req := api.FenceRequest{Target: target, Action: action, Client: "test", Timeout: 20000}
	for _, f := range change {
		f(&req)
	}
	var r api.FenceResult
	err := n.Call(http.MethodPost, api.PathFence, req, &r)
	return r, err
}
