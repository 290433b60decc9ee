package controller

import (
	"testing"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/vitals/throttle"
)

func TestThrottleOf_ANodesOwnNumbersWinOverTheClusterOptions(t *testing.T) {
	config, err := cibxml.Parse(`<cib><configuration><crm_config><cluster_property_set id="cib-bootstrap-options"><nvpair id="a" name="node-action-limit" value="7"/><nvpair id="b" name="load-threshold" value="50%"/></cluster_property_set></crm_config></configuration></cib>`)
	if err != nil {
		t.Fatal(err)
	}
	own := throttle.Default()
	own.NodeActionLimit, own.LoadThreshold = 3, 2
	m := New(Config{Node: "n1", Throttle: ThrottleChanged{All: throttle.Default(), Nodes: map[string]throttle.Config{"n2": own}}})
	m.cluster.Config = config
	if c := m.ThrottleOf("n1"); c.NodeActionLimit != 7 || c.LoadThreshold != 0.5 {
		t.Errorf("n1: %d jobs, threshold %g", c.NodeActionLimit, c.LoadThreshold)
	}
	if c := m.ThrottleOf("n2"); c.NodeActionLimit != 3 || c.LoadThreshold != 2 {
		t.Errorf("n2: %d jobs, threshold %g", c.NodeActionLimit, c.LoadThreshold)
	}
}
