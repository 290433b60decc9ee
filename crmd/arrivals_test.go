package crmd

import (
	"testing"

	"github.com/holdfast-ha/holdfast/api"
)

func TestExpectedMigration_OutlastsARestart(t *testing.T) {
	t.Parallel()
	c, _, n := startPair(t)
	expect := api.Order{Kind: api.OrderExpect, Key: "1:1:0:vm", Rsc: "vm", Class: "ocf", Provider: "test",
		Type: "Journal"}
	c.until("the node expects the migration", func() (isExpected bool) {
		n.runInLoop(func() {
			dc := n.d.worker.DC()
			_, err := n.d.worker.Enlist(api.Enlist{DC: dc}) // makes the generation known
			isExpected = err == nil && n.d.operations.obey(api.Orders{DC: dc, Orders: []api.Order{expect}}) == nil
		})
		return isExpected
	})
	n.kill()
	n.start()
	var answer api.Enlisted
	var err error
	n.runInLoop(func() { answer, err = n.d.worker.Enlist(api.Enlist{DC: n.d.worker.DC()}) })
	if err != nil || answer.Sent["vm"] != n.name {
		t.Errorf("after the restart, a DC learns of the migrations %v (%v)", answer.Sent, err)
	}
}
