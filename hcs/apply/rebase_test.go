package apply

import (
	"testing"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/clusterfile/outline"
)

func TestCovers_AcceptsOnlyChangesThatWereShown(t *testing.T) {
	node, db := outline.Change{Op: outline.Added, ID: "n3"}, outline.Change{Op: outline.Added, ID: "db"}
	shown := Plan{Changes: []outline.Change{node, db}}
	for name, c := range map[string]struct {
		later Plan
		want  bool
	}{
		"the DC has added the node": {Plan{Changes: []outline.Change{db}}, true},
		"a new resource would go":   {Plan{Changes: []outline.Change{db, {Op: outline.Removed, ID: "web"}}}, false},
		"another file was applied":  {Plan{Changes: shown.Changes, agreed: api.ClusterFile{Version: 2}}, false},
	} {
		if got := shown.covers(&c.later); got != c.want {
			t.Errorf("%s: got %v", name, got)
		}
	}
}
