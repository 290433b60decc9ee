package crmd

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/crmd/planner"
)

// The writer of a value returns from a snapshot with an older one, and gets the newer one from a node's disk.
func TestClusterAttribute_OutlastsAPowerCutAndASnapshot(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 2)
	c.schedule = planner.Schedule
	c.up()
	awaitValue := func(value string) {
		c.until("every node has "+value, func() bool {
			return !slices.ContainsFunc(c.nodes, func(n *testNode) bool {
				var got []api.AttrValue
				err := n.client.Call(t.Context(), "GET", api.PathAttrs+"?name=position", nil, &got)
				return err != nil || len(got) != 1 || got[0].Value != value
			})
		})
	}
	writer := c.node("n1")
	setValue := func(value string) {
		u := api.AttrUpdate{Op: "update", Node: api.ClusterScope, Name: "position", Value: value, Private: true}
		if err := writer.client.Call(t.Context(), "POST", api.PathAttrs, u, nil); err != nil {
			t.Fatal(err)
		}
		awaitValue(value)
	}
	file := filepath.Join(writer.dirs.State("crmd"), clusterAttrsFile)
	var snapshot []byte
	setValue("100")
	c.until("the value is on disk", func() bool {
		snapshot, _ = os.ReadFile(file)
		return snapshot != nil
	})
	setValue("200")
	for _, n := range c.nodes {
		n.powerOff()
	}
	if err := os.WriteFile(file, snapshot, 0o600); err != nil {
		t.Fatal(err)
	}
	for _, n := range c.nodes {
		n.start()
	}
	awaitValue("200")
}
