package apply

import (
	"testing"
	"time"

	"github.com/rogpeppe/go-internal/txtar"

	"github.com/holdfast-ha/holdfast/internal/verdict"
	"github.com/holdfast-ha/holdfast/tests/sketch"
)

// Otherwise each plan that adds a database would warn that it is down.
func TestSettle_PromotesANewCloneAndStartsWhatFollowsIt(t *testing.T) {
	c, err := sketch.Read(txtar.Parse([]byte(`A new database.
-- nodes --
n1
n2
-- resources --
<clone id="dbs" meta="promotable=true"><stateful id="db"/></clone><dummy id="ip"/>
-- constraints --
<rsc_colocation id="c" rsc="ip" with-rsc="dbs" with-rsc-role="Promoted" score="INFINITY"/>
`)))
	if err != nil {
		t.Fatal(err)
	}
	now := time.Unix(sketch.Now, 0)
	if v := verdict.Judge(verdict.Input{Doc: settle(c.CIB, now), Now: now}); len(v.List(verdict.Running)) != 2 {
		t.Errorf("%+v", v)
	}
}
