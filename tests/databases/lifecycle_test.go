package databases

import (
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/tests/lab/holdfast"
)

// A cluster file removes a running database. Another one adds it again, while the node with the newest commit is in
// standby.
func TestApply_RemovesADatabaseAndAddsItWithoutLoss(t *testing.T) {
	w := machines(t, 2, holdfast.Options{})
	first, second := w.Node("n1"), w.Node("n2")
	export := func(path string) {
		w.Must(first.WriteFile(path, []byte(w.hcs(first, "config", "export")), 0o600))
	}
	w.initdb()
	w.Modify("resources", `<resources>`+w.PowerXML()+`</resources>`)
	export("/tmp/without.toml")
	w.create("")
	export("/tmp/with.toml")
	w.hcs(first, "node", "standby", second.Name, "--wait")
	w.sql(first, "create table newest ()")

	w.hcs(first, "apply", "/tmp/without.toml", "--yes")
	w.hcs(first, "property", "unset", "replication-db")
	w.hcs(first, "node", "unstandby", second.Name)
	w.hcs(first, "node", "standby", first.Name)
	w.hcs(first, "apply", "/tmp/with.toml", "--yes", "--no-wait")
	w.settles("the stale replica waits", func() (bool, error) {
		out, err := first.Exec(w.Ctx, "hcs", "database", "status")
		return strings.Contains(out, first.Name+" may have newer data"), err
	})
	w.hcs(first, "node", "unstandby", first.Name)
	w.whole(2)
	w.sql(w.primary(), "table newest")
}
