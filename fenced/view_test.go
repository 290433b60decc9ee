package fenced

import (
	"slices"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/api"
)

// The other nodes may have declared this one lost, and be running its resources.
func TestView_NobodyIsFencedWhileItIsStale(t *testing.T) {
	c := newCluster(t, "n1", "n2")
	n1 := c.nodes["n1"]
	n1.configure(c.device("d1", "n2"))
	c.Token = 200 * time.Millisecond
	c.SetView("n1")
	c.Eventually("n1 is alone", func() bool { return len(n1.daemon.view.Load().Members) == 1 })
	n1.Deaf()
	c.Eventually("the view is stale", func() bool { return n1.daemon.view.Load().Stale })
	r, err := n1.fence("n2", "off", func(r *api.FenceRequest) { r.Timeout = 1000 })
	if err != nil || r.Proven() || slices.Contains(c.Calls(), "off n2") {
		t.Errorf("%+v, %v; agents were told %q", r, err, c.Calls())
	}
}
