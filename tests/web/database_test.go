package web

import (
	"context"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/tests/lab/postgres"
)

// The page is loaded from the primary's floating address, which the switchover moves.
func TestDatabase_SwitchesOverAndTheSessionFollowsItsAddress(t *testing.T) {
	chromium := findChromium(t)
	if why := postgres.Missing(); why != "" {
		t.Skip(why)
	}
	w := startWorld(t, 2, "")
	vip := w.Net.Float(0).String()
	w.Must(postgres.Init(w.Ctx, w.n1, ""))
	w.Modify("resources", "<resources>"+w.PowerXML()+"</resources>")
	w.sh("hcs database create db pgdata=" + postgres.Data + " --ip " + vip + "/24; hcs web enable --listen " + vip)
	w.url = "https://" + vip + ":5443"
	w.Until("a synchronous replica", func(context.Context) (bool, error) {
		return strings.Contains(w.sh("hcs database status"), "without loss: yes"), nil
	})
	w.awaitLoginExchange()
	b := startBrowser(w.Trial, chromium)
	w.logIn(b)
	b.click(`.list a[href="/explain/db"]`)
	b.awaitText("[data-server=n2] [data-label=Lag]", "B")
	b.awaitText("[data-database=db]", "It can fail over now")
	b.inspect("database")
	b.checkPhone(w.url, "/explain/db")

	b.plan("[data-server=n2] [data-verb=switchover]")
	b.awaitText(".interruption", vip)
	b.inspect("switchover")
	b.click("#run")
	b.awaitText("[data-server=n2]", "primary")
	if primary := postgres.Primary(w.Ctx, w.Nodes()); primary != w.Node("n2") {
		t.Errorf("the primary is %v", primary)
	}
}
