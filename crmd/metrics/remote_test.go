package metrics

import (
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/txtar"

	"github.com/holdfast-ha/holdfast/internal/exposition"
	"github.com/holdfast-ha/holdfast/sched"
	"github.com/holdfast-ha/holdfast/tests/sketch"
)

func TestPacemaker_HasRemoteNodesAndReplicas(t *testing.T) {
	c, err := sketch.Read(txtar.Parse([]byte(`schema: none
probed: no
-- nodes --
n1
n2
r1 remote
box-0 remote
box-1 remote
-- resources --
<remote id="r1"/>
<bundle id="box"><podman image="x" replicas="3" promoted-max="1"/><network control-port="1"/>
<stateful id="db"/></bundle>
-- history --
n2 r1 start
n1 box-podman-0 start
n1 box-0 start
box-0 db promote
n2 box-podman-1 start
n2 box-1 start
box-1 db start
`)))
	if err != nil {
		t.Fatal(err)
	}
	var page exposition.Page
	Pacemaker(&page, sched.Parse(sched.Input{Doc: c.CIB, Now: sketch.Now}))
	text := page.Text()
	for _, want := range []string{
		`holdfast_remote_node_info{node="r1",kind="remote",connected_from="n2",container="",host=""} 1`,
		`holdfast_remote_node_info{node="box-0",kind="bundle",connected_from="n1",` +
			`container="box-podman-0",host="n1"} 1`,
		`holdfast_bundle_replicas{bundle="box",state="configured"} 3`,
		`holdfast_bundle_replicas{bundle="box",state="running"} 2`,
		`holdfast_bundle_replicas{bundle="box",state="promoted"} 1`,
		`node="box-1",resource="db",role="unpromoted",managed="true",status="active"`,
	} {
		if !strings.Contains(text, want) {
			t.Errorf("want %s in:\n%s", want, text)
		}
	}
}
