// Package databases proves on clusters of real daemons and real database servers that no acknowledged write is lost, and that never two
// servers acknowledge writes.
package databases

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/tests/lab"
	"github.com/holdfast-ha/holdfast/tests/lab/holdfast"
	"github.com/holdfast-ha/holdfast/tests/lab/postgres"
	"github.com/holdfast-ha/holdfast/tests/lab/trial"
)

func TestMain(m *testing.M) { holdfast.Main(m.Run) }

// world is a cluster whose nodes run one replicated database, with an address for writing.
type world struct {
	*trial.Trial
	vip    string
	pgdata string
	mends  []func() error // of the present fault
	// backups are the directories of the base backups that were made.
	backups []string
}

// data is the data directory on each node.
const data = postgres.Data

// start forms a cluster of n nodes. The first one has a new database, which the others copy.
func start(t *testing.T, n int, properties string) *world {
	t.Helper()
	return form(t, n, properties, holdfast.Options{})
}

// form is start with more options of the lab and parameters of the agent.
func form(t *testing.T, n int, properties string, o holdfast.Options, params ...string) *world {
	t.Helper()
	w := machines(t, n, o)
	w.initdb()
	w.create(properties, params...)
	return w
}

// initdb gives n1 a new database with passwords, TLS and a WAL archive.
func (w *world) initdb() {
	w.T.Helper()
	for _, n := range w.Bare() {
		w.Must(n.PowerOn(w.Ctx))
	}
	w.Must(postgres.InitProduction(w.Ctx, slices.Concat(w.Nodes(), w.Bare())))
}

// machines is a cluster without a database.
func machines(t *testing.T, n int, o holdfast.Options) *world {
	t.Helper()
	if why := postgres.Missing(); why != "" {
		t.Skip(why)
	}
	o.Nodes = n
	w := &world{Trial: trial.Start(t, o), pgdata: data}
	w.vip = w.Net.Float(0).String()
	t.Cleanup(func() {
		if t.Failed() {
			w.tell()
		}
	})
	return w
}

// create has the cluster run the database of n1, and waits until all nodes have it.
func (w *world) create(properties string, params ...string) {
	w.T.Helper()
	if properties != "" {
		w.Modify("crm_config", `<crm_config><cluster_property_set id="cib-bootstrap-options">`+properties+`</cluster_property_set></crm_config>`)
	}
	w.Modify("rsc_defaults", `<rsc_defaults><meta_attributes id="rsc_defaults-options"><nvpair id="stick" name="resource-stickiness" value="1"/></meta_attributes></rsc_defaults>`)
	w.Modify("resources", `<resources>`+w.PowerXML()+`</resources>`)
	if postgres.Chosen != "" && !slices.ContainsFunc(params, func(p string) bool { return strings.HasPrefix(p, "bindir=") }) {
		params = append(params, "bindir="+postgres.Chosen)
	}
	params = append(params, "conninfo="+postgres.Conninfo)
	create := append([]string{"hcs", "database", "create", "db", "pgdata=" + w.pgdata, "--ip", w.vip + "/24", "--read-ip", w.Net.Float(1).String() + "/24"}, params...)
	_, err := w.Node("n1").Exec(w.Ctx, create...)
	w.Must(err)
	w.whole(len(w.Nodes()))
}

// patience is how long a test waits for a set that copies, rewinds or recovers on a loaded machine.
const patience = 3 * time.Minute

// whole waits until one of n servers takes the writes, and the others replicate and count for commits.
func (w *world) whole(n int) {
	w.T.Helper()
	w.Must(holdfast.Poll(w.Ctx, fmt.Sprintf("%d servers replicate", n), patience, func(ctx context.Context) (bool, error) {
		out, err := postgres.Ask(ctx, w.vip, "select count(*) from pg_stat_replication where state = 'streaming' and sync_state = 'quorum'")
		return err == nil && out == fmt.Sprint(n-1), fmt.Errorf("%s of %d are synchronous (%v)", out, n-1, err)
	}))
	// What the cluster knows of that decides who may be promoted. It follows the servers' own rule.
	w.Must(holdfast.Poll(w.Ctx, fmt.Sprintf("the cluster counts on %d servers", n), patience, func(ctx context.Context) (bool, error) {
		out, err := w.primary().Exec(ctx, "hcs", "database", "status")
		return err == nil && strings.Count(out, " yes ") == n, fmt.Errorf("%v\n%s", err, out)
	}))
}

// primary is the node that has the address for writing.
func (w *world) primary() *lab.Node {
	w.T.Helper()
	var at *lab.Node
	w.Must(holdfast.Poll(w.Ctx, "a server takes writes", patience, func(ctx context.Context) (bool, error) {
		at = postgres.Primary(ctx, w.Nodes())
		return at != nil, nil
	}))
	return at
}

// tell logs what the servers and agents have said.
func (w *world) tell() {
	ctx, cancel := context.WithTimeout(context.Background(), 20*time.Second)
	defer cancel()
	for _, n := range w.Nodes() {
		out, err := n.Exec(ctx, "sh", "-c", "grep -v -e 'cannot execute INSERT' -e 'insert into noted' /var/log/postgresql/db.log | "+
			"tail -n 40; crm_attribute -n replication-db -G -q; attrd_updater -Q -A -n replication-db; attrd_updater -Q -A -n master-db; ps ax | grep -c '[p]ostgres'")
		w.T.Logf("---- %s (%v)\n%s", n.Name, err, out)
	}
}

// sql runs statements on the server of a node, and fails the test if they do not succeed.
func (w *world) sql(n *lab.Node, statements string) string {
	w.T.Helper()
	out, err := postgres.Ask(w.Ctx, n.Addr(0).String(), statements)
	w.Must(err)
	return out
}
