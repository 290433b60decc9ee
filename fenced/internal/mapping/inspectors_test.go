package mapping

import (
	"fmt"
	"slices"
	"testing"

	"github.com/holdfast-ha/holdfast/api"
)

// listMembersThatInspect returns the members whose own books make them inspect the BMC of n1.
func listMembersThatInspect(size int, banned []string) (inspectors []string) {
	var v api.View
	for i := range size {
		v.Members = append(v.Members, api.Member{ID: api.NodeID(i + 1), Name: fmt.Sprint("n", i+1), Incarnation: 1})
	}
	for _, m := range v.Members[1:] {
		b := New(Saved{})
		b.Configure(Config{Nodes: v.ListMemberNames(), Bans: map[string][]string{"a": banned},
			Devices: []*Device{bmcDevice("a", map[string]string{"ip": "10.0.0.1", "pcmk_host_list": "n1"})}})
		v.Local = m.ID
		if b.See(&v); b.IsInspected("n1") {
			inspectors = append(inspectors, m.Name)
		}
	}
	return inspectors
}

func TestInspectors_AreFewInALargeClusterAndMayUseTheDevice(t *testing.T) {
	if got := listMembersThatInspect(7, nil); len(got) != 6 {
		t.Errorf("of 7 nodes: %v", got)
	}
	nearest := listMembersThatInspect(64, nil)
	next := listMembersThatInspect(64, nearest)
	isBanned := func(name string) bool { return slices.Contains(nearest, name) }
	if len(nearest) != 4 || len(next) != 4 || slices.ContainsFunc(next, isBanned) {
		t.Errorf("of 64 nodes: %v, and with a ban on those %v", nearest, next)
	}
}
