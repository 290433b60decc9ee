package hcs

import (
	"context"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/rogpeppe/go-internal/txtar"

	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/tests/sketch"
)

// remoteCluster has a remote node r1, a guest node g1 and a promotable bundle with two replicas.
const remoteCluster = `schema: none
probed: no
-- nodes --
n1
n2
n3
r1 remote
g1 remote
box-0 remote
box-1 remote
-- options --
stonith-enabled=true
-- resources --
<primitive id="power" class="stonith" type="fence_test"><instance_attributes id="pi">
<nvpair id="pl" name="pcmk_host_list" value="n1 n2 n3 r1"/></instance_attributes></primitive>
<remote id="r1"/>
<dummy id="web"/>
<dummy id="vm"><meta_attributes id="vm-m"><nvpair id="vm-n" name="remote-node" value="g1"/></meta_attributes></dummy>
<dummy id="app"/>
<bundle id="box"><podman image="localhost/db:1" replicas="2" promoted-max="1"/><network control-port="3200"/>
<stateful id="db"/></bundle>
-- constraints --
<rsc_location id="web-r1" rsc="web" node="r1" score="100"/>
<rsc_location id="app-g1" rsc="app" node="g1" score="100"/>
<rsc_location id="box-n3" rsc="box" node="n3" score="-INFINITY"/>
<rsc_location id="box-r1" rsc="box" node="r1" score="-INFINITY"/>
<rsc_location id="box-g1" rsc="box" node="g1" score="-INFINITY"/>
-- rsc_defaults --
<meta_attributes id="d"><nvpair id="ds" name="resource-stickiness" value="1000"/></meta_attributes>
-- attributes --
box-0 master-db=10
box-1 master-db=5
-- history --
n2 power start
n3 r1 start
r1 web start
n3 vm start
n3 g1 start
g1 app start
n1 box-podman-0 start
n1 box-0 start
box-0 db promote
n2 box-podman-1 start
n2 box-1 start
box-1 db start
`

// runOnRemoteCluster runs hcs on remoteCluster after some replacements, and returns all that it prints.
func runOnRemoteCluster(t *testing.T, command string, replacements ...string) string {
	t.Helper()
	c, err := sketch.Read(txtar.Parse([]byte(strings.NewReplacer(replacements...).Replace(remoteCluster))))
	if err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(t.TempDir(), "cib.xml")
	if err := os.WriteFile(path, []byte(c.CIB.String()), 0o600); err != nil {
		t.Fatal(err)
	}
	var out strings.Builder
	s := &session.Session{In: strings.NewReader(""), Out: &out, Err: &out, Getenv: func(string) string { return "" },
		Now: func() time.Time { return time.Unix(sketch.Now, 0) }}
	Main(context.Background(), s, append([]string{"--cib", path}, strings.Fields(command)...))
	return out.String()
}

func TestRemoteNodesAndBundles_AreShownAndPredicted(t *testing.T) {
	const dummyWeb = `<dummy id="web"/>`
	for _, c := range []struct {
		name, command string
		replace       []string
		// want are regular expressions. One that begins with ! must not match.
		want []string
	}{
		{"healthy", "status", nil, []string{`^healthy`, `r1 +online +remote via n3 +web`,
			`g1 +online +guest in vm on n3 +app`, `box-1 +online +bundle on n2 +db`,
			`r1 +started +n3 +remote connection`,
			`box +promotable bundle of db, image localhost/db:1`, `box-0 +promoted +n1`, `box-1 +unpromoted +n2`}},
		{"as JSON", "status --json", nil, []string{`"connected_from": "n3"`, `"container": "box-podman-1"`}},
		{"lost remote node", "status", []string{"n3 r1 start\n", "n3 r1 start\nn3 r1 monitor/30s 1\n"},
			[]string{`^unavailable`, `r1 +UNCLEAN`, `node r1 is lost and has not been fenced.*\(web\)`}},
		{"remote node that never connected", "status",
			[]string{"n3 r1 start\nr1 web start\n", "n1 r1 start 1\nn1 r1 stop\nn1 web start\n"},
			[]string{`^degraded`, `remote node r1 is offline`, `hcs cluster token --remote r1`, `!cleanup r1`}},
		{"replica without a host", "status", []string{`replicas="2"`, `replicas="3"`},
			[]string{`^degraded`, `! container box-podman-2 of bundle box does not run`, `!box-2 does not run`,
				`!box-0: `}},
		{"no promoted replica", "status", []string{"db promote", "db start", "master-db", "other"},
			[]string{`^unavailable`, `box has no promoted instance`}},
		{"explain a guest", "explain g1", nil, []string{`guest node in vm on n3. Its connection runs on n3`}},
		{"explain the resource in a bundle", "explain db", nil,
			[]string{`db is promoted on box-0, unpromoted on box-1`}},
		{"loss of a remote node", "simulate r1", nil, []string{`it is fenced \(reboot\)`, `web goes to`, `!lost`}},
		{"loss of an uncovered remote node", "simulate r1", []string{"n3 r1\"", "n3\""},
			[]string{`not fenced: no fence device is configured for r1`, `web is lost: r1 cannot be fenced`}},
		{"a watchdog covers no remote node", "simulate r1",
			[]string{"n3 r1\"", "n3\"", "stonith-enabled=true\n",
				"stonith-enabled=true\nhave-watchdog=true\nstonith-watchdog-timeout=10s\n"},
			[]string{`not fenced: .*watchdog fencing does not cover remote nodes`}},
		{"loss of a connection's host", "simulate n3", nil, []string{`r1 goes to n`, `vm goes to`, `!web`, `!lost`}},
		{"loss of a guest", "simulate g1", nil, []string{`fenced \(restart of vm\)`, `app: recover on g1`, `!lost`}},
		{"loss of the promoted replica's host", "simulate n1 --check", nil,
			[]string{`box is promoted on n2`, `box runs on 1 node instead of 2`, `!lost`, `!db`}},
		{"a replica is promoted by its host", "resource move box n2 --json", nil, []string{`cli-prefer-box`}},
		{"the promoted replica is banned", "resource ban box --promoted --json", nil, []string{`cli-ban-box-on-box-0`}},
		{"no replica to promote", "resource move box n3", nil, []string{`no replica of box runs on n3`}},
		{"a bundle's parts are not others", "resource disable box --safe", nil, []string{`Disabled box`}},
		{"a connection is not cloned", "resource clone r1", nil, []string{`it defines the remote node r1`}},
		{"a connection is not grouped", "resource group add g r1", nil, []string{`cannot put r1 into a group`}},
		{"a guest is not cloned", "resource clone vm", nil, []string{`it defines the guest node g1`}},
		{"a guest's name is taken", "node add-remote G1 10.0.0.9", nil, []string{`the guest node g1 already exists`}},
		{"a replica's name is taken", "node add-guest box-1 web", nil,
			[]string{`the bundle node box-1 already exists`}},
		{"no guest in a bundle", "node add-guest g2 db", nil, []string{`it is part of the bundle box`}},
		{"no guest in a clone", "node add-guest g2 web", []string{dummyWeb, `<clone id="c">` + dummyWeb + `</clone>`},
			[]string{`it is part of the clone c`}},
	} {
		t.Run(c.name, func(t *testing.T) {
			got := runOnRemoteCluster(t, c.command, c.replace...)
			for _, want := range c.want {
				pattern, isForbidden := strings.CutPrefix(want, "!")
				if strings.HasPrefix(want, "! ") {
					pattern, isForbidden = want, false
				}
				if regexp.MustCompile(pattern).MatchString(got) == isForbidden {
					t.Errorf("want %s in:\n%s", want, got)
				}
			}
		})
	}
}
