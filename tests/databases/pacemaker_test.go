package databases

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/tests/lab"
	"github.com/holdfast-ha/holdfast/tests/lab/holdfast"
	"github.com/holdfast-ha/holdfast/tests/lab/pacemaker"
	"github.com/holdfast-ha/holdfast/tests/lab/postgres"
)

const pacemakerClone = `<clone id="db-clone">
<meta_attributes id="m"><nvpair id="m1" name="promotable" value="true"/><nvpair id="m2" name="notify" value="true"/>
</meta_attributes>
<primitive id="db" class="ocf" provider="holdfast" type="postgres">
<instance_attributes id="p"><nvpair id="p1" name="pgdata" value="%s"/><nvpair id="p2" name="bindir" value="%s"/>
</instance_attributes>
<operations><op id="o1" name="start" interval="0" timeout="120s"/>
<op id="o2" name="promote" interval="0" timeout="120s"/><op id="o3" name="notify" interval="0" timeout="60s"/>
<op id="o4" name="monitor" interval="2s" timeout="60s" role="Unpromoted"/></operations></primitive></clone>`

// Under Pacemaker, the agent stores its record with that stack's own cibadmin.
func TestPacemaker_PromotesTheFirstPrimary(t *testing.T) {
	if why := postgres.Missing(); why != "" {
		t.Skip(why)
	}
	c := pacemaker.Start(t, pacemaker.Options{Options: lab.Options{Nodes: 1},
		Beside: func(l *lab.Layer) error { return holdfast.AddAgent(l, "postgres") }})
	n := c.Node("n1")
	if err := c.PowerOnAll(t.Context()); err != nil {
		t.Fatal(err)
	}
	if err := postgres.Init(t.Context(), n, ""); err != nil {
		t.Fatal(err)
	}
	const create = `crm_attribute -n stonith-enabled -v false; cibadmin --create -o resources -X "$0"`
	clone := fmt.Sprintf(pacemakerClone, data, postgres.Programs())
	if _, err := n.Exec(t.Context(), "sh", "-ec", create, clone); err != nil {
		t.Fatal(err)
	}
	if err := holdfast.Poll(t.Context(), "a promotion", patience, func(ctx context.Context) (bool, error) {
		out, err := n.Exec(ctx, "crm_attribute", "-n", "replication-db.history", "-G", "-q")
		return strings.Contains(out, "the~first~primary"), err
	}); err != nil {
		status, _ := n.Exec(t.Context(), "crm_mon", "-1")
		t.Fatalf("%v\n%s", err, status)
	}
}
