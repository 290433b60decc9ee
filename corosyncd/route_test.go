package corosyncd

import (
	"slices"
	"testing"

	"github.com/holdfast-ha/holdfast/api"
)

func TestFindChangedLinks_ReturnsAllLinksOfAChangedNode(t *testing.T) {
	old := []api.LinkStatus{{Node: 2}, {Node: 2, Link: 1}, {Node: 3}, {Node: 3, Link: 1}}
	list := slices.Clone(old)
	list[0].LastHeard, list[3].Connected = 1, true
	if got, ok := findChangedLinks(old, list); !ok || len(got) != 2 || got[0].Node != 3 || !got[1].Connected {
		t.Errorf("got %+v, %v", got, ok)
	}
	if _, ok := findChangedLinks(old, list[:2]); ok {
		t.Error("a delta cannot remove a node")
	}
}
