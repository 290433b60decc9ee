package health

import (
	"fmt"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/cib/lrm"
	"github.com/holdfast-ha/holdfast/crmd/history"
	"github.com/holdfast-ha/holdfast/crmd/worker"
	"github.com/holdfast-ha/holdfast/internal/effective"
)

const configuration = `<cib><configuration><crm_config><cluster_property_set id="o">
<nvpair id="r" name="replication-db" value="3 %s - 3 2 %s 1"/>%s</cluster_property_set></crm_config>
<nodes><node id="1" uname="n1"><instance_attributes id="a"><nvpair id="s" name="site" value="north"/>%s
</instance_attributes></node></nodes><resources>
<clone id="db-clone"><meta_attributes id="m1"><nvpair id="p1" name="promotable" value="true"/></meta_attributes>
 <primitive id="db" class="ocf" provider="holdfast" type="postgres"/></clone>
<master id="ms"><primitive id="state"/></master>
<master id="ms2"><meta_attributes id="m2"><nvpair id="p2" name="master-max" value="2"/></meta_attributes>
 <primitive id="dual"/></master>
<clone id="cache-clone"><primitive id="cache"/></clone>
<group id="g"><primitive id="fs"/><primitive id="web"/></group>%s
</resources></configuration><status/></cib>`

var now = time.Unix(10_000, 0)

// scene is node n1 of a healthy cluster of three, which a test changes.
type scene struct {
	Facts
	histories                      map[string]*history.History
	pending                        string
	primary, synchronous           string
	property, attribute, resources string
	down                           string // the node that is confirmed down
	unreported                     bool   // the status section lacks the history of n1
	calls                          int
}

func newScene() *scene {
	s := &scene{primary: "n1", synchronous: "n1,n2", histories: map[string]*history.History{}}
	s.Node, s.Rejoin = "n1", Rejoin{caughtUp: true}
	s.View = &api.View{Token: 1000, Quorum: api.Quorum{Quorate: true}}
	for i, name := range []string{"n1", "n2", "n3"} {
		s.View.Nodes = append(s.View.Nodes, api.ConfiguredNode{ID: api.NodeID(i + 1), Name: name})
		s.View.Members = append(s.View.Members, api.Member{ID: api.NodeID(i + 1), Name: name})
		s.histories[name] = history.New(name)
	}
	return s
}

// run records operations, each written as "NODE RESOURCE TASK RC", with "pending" for one in flight.
func (s *scene) run(operations ...string) {
	for _, text := range operations {
		w := strings.Fields(text)
		s.calls++
		op := lrm.Op{Task: w[2], CallID: s.calls, LastRCChange: now.Unix() - 100 + int64(s.calls)}
		if w[2] == "recurring" {
			op.Task, op.IntervalMs = "monitor", 5000
		}
		op.Key = lrm.OpKey(w[1], op.Task, op.IntervalMs)
		record := s.histories[w[0]].Record
		if w[3] == "pending" {
			record = func(r history.Result) { s.histories[w[0]].Begin(r) }
		}
		fmt.Sscan(w[3], &op.RC)
		if op.RC == lrm.RCPromoted && op.IntervalMs > 0 {
			op.Transition.TargetRC = op.RC
		}
		record(history.Result{Resource: history.Resource{ID: w[1]}, Op: op})
	}
}

// lose removes the last member from the view, that long ago.
func (s *scene) lose(ago time.Duration) {
	last := s.View.Members[len(s.View.Members)-1]
	s.View.Members, s.View.At = s.View.Members[:len(s.View.Members)-1], now.Add(-ago).UnixMilli()
	s.View.Departed = append(s.View.Departed,
		api.Departed{Name: last.Name, How: api.DepartureLost, LastHeard: s.View.At - s.View.Token})
}

func (s *scene) doc(t *testing.T) *cibxml.Element {
	doc, err := cibxml.Parse(fmt.Sprintf(configuration, s.primary, s.synchronous, s.property, s.attribute, s.resources))
	if err != nil {
		t.Fatal(err)
	}
	for name, h := range s.histories {
		resources := cibxml.New("lrm_resources")
		for _, rsc := range h.Known() {
			if name != "n1" || !s.unreported {
				resources.Append(h.Element(rsc))
			}
		}
		n := cibxml.New("node_state", "uname", name, "join", "member", "expected", "member")
		if name == s.down {
			n = cibxml.New("node_state", "uname", name, "join", "down", "expected", "down")
		}
		doc.Child("status").Append(n.Append(cibxml.New("lrm").Append(resources)))
	}
	return doc
}

// get returns "200", or the status with the reason.
func (s *scene) get(t *testing.T, target string) string {
	u, err := url.Parse(target)
	if err != nil {
		t.Fatal(err)
	}
	s.Doc = s.doc(t)
	s.Config = effective.New(s.Doc, now)
	s.Policy, s.Instances = PolicyOf(s.Doc, now), map[string][]worker.Instance{}
	for _, rsc := range s.histories["n1"].Known() {
		s.Instances[rsc] = []worker.Instance{{History: s.histories["n1"].Element(rsc), Pending: s.pending}}
	}
	var found Target
	r, refusal := ParseRequest(u.Path, u.Query())
	if refusal == nil {
		found, refusal = FindTarget(s.Config, r.Resource)
	}
	if refusal == nil {
		refusal = found.Validate(r)
	}
	if refusal != nil {
		return fmt.Sprint(refusal.Status, " ", refusal.Reason)
	}
	if reason := Answer(now, r, found, s.Facts).Reason; reason != "" {
		return "503 " + reason
	}
	return "200"
}

func (s *scene) expect(t *testing.T, target, want string) {
	t.Helper()
	status, reason, _ := strings.Cut(want, " ")
	if got := s.get(t, target); !strings.HasPrefix(got, status) || !strings.Contains(got, reason) {
		t.Errorf("%s: got %q, want %q", target, got, want)
	}
}

const (
	noFencing    = `<nvpair id="f" name="stonith-enabled" value="false"/>`
	ignoreQuorum = `<nvpair id="q" name="no-quorum-policy" value="ignore"/>`
	scsi         = `<primitive id="scsi" class="stonith" type="fence_scsi"/>`
)

func TestPrimary_OnlyWhileNoOtherNodeCanPass(t *testing.T) {
	history := func(operations ...string) func(*scene) { return func(s *scene) { s.run(operations...) } }
	twoNodes := func(s *scene) {
		s.View.Nodes, s.View.Members, s.View.TwoNode = s.View.Nodes[:2], s.View.Members[:2], true
		s.lose(time.Minute)
	}
	takeOver := func(s *scene, ago time.Duration) {
		s.lose(ago)
		s.calls = 99
		s.run("n1 state promote 0")
	}
	for name, test := range map[string]struct {
		change func(*scene)
		want   string
	}{
		"promoted":            {history(), "200"},
		"monitored":           {history("n1 state recurring 8"), "200"},
		"degraded":            {history("n1 state recurring 191"), "200"},
		"monitor pending":     {history("n1 state recurring pending"), "200"},
		"reload pending":      {history("n1 state reload-agent pending"), "200"},
		"reloaded":            {history("n1 state reload-agent pending", "n1 state reload-agent 0"), "200"},
		"recovered":           {history("n1 state recurring 1", "n1 state demote 0", "n1 state promote 0"), "200"},
		"monitor failed":      {history("n1 state recurring 8", "n1 state recurring 9"), "503 failed"},
		"found demoted":       {history("n1 state recurring 8", "n1 state recurring 0"), "503 replica"},
		"demote pending":      {history("n1 state recurring 8", "n1 state demote pending"), "503 demoting"},
		"demote unrecorded":   {func(s *scene) { s.pending = "demote" }, "503 demoting"},
		"demote failed":       {history("n1 state demote 1"), "503 failed"},
		"promote pending":     {history("n1 state demote 0", "n1 state promote pending"), "503 promoting"},
		"crmd restarted":      {func(s *scene) { s.histories["n1"].Delete("state") }, "503 not been probed"},
		"probed":              {history("n1 state monitor 8"), "200"},
		"probe unreported":    {func(s *scene) { s.run("n1 state monitor 8"); s.unreported = true }, "503 the DC"},
		"probe before rejoin": {func(s *scene) { s.run("n1 state monitor 8"); s.Rejoin = Rejoin{} }, "503 caught up"},
		"promoted by hand":    {history("n2 state monitor 8"), "503 same role on n2"},
		"fenced":              {func(s *scene) { s.Fenced = true }, "503 fenced"},
		"no view":             {func(s *scene) { s.View = nil }, "503 not joined"},
		"stale view":          {func(s *scene) { s.View.Stale = true }, "503 out of date"},
		"no quorum":           {func(s *scene) { s.View.Quorum.Quorate = false }, "503 no quorum"},
		"replica lost":        {func(s *scene) { s.property = noFencing; s.lose(0) }, "200"},
		"takeover":            {func(s *scene) { takeOver(s, 0) }, "200"},
		"unfenced takeover":   {func(s *scene) { s.property = noFencing; takeOver(s, 0) }, "503 not have noticed"},
		"fabric takeover":     {func(s *scene) { s.resources = scsi; takeOver(s, 0) }, "503 not have noticed"},
		"settled takeover":    {func(s *scene) { s.property = noFencing; takeOver(s, 2*time.Second) }, "200"},
		"two nodes":           {twoNodes, "200"},
		"two nodes, unfenced": {func(s *scene) { twoNodes(s); s.property = noFencing }, "503 n2 may be serving"},
		"two nodes, fabric":   {func(s *scene) { twoNodes(s); s.resources = scsi }, "503 n2 may be serving"},
		"two nodes, fenced":   {func(s *scene) { twoNodes(s); s.resources, s.down = scsi, "n2" }, "200"},
		"quorum ignored": {func(s *scene) {
			s.lose(time.Minute)
			s.property, s.View.Quorum.Quorate = noFencing+ignoreQuorum, false
		}, "503 n3 may be serving"},
		"quorum regained": {func(s *scene) {
			s.property, s.Rejoin = noFencing, Rejoin{lost: true, regained: now}
		}, "503 caught up"},
	} {
		t.Run(name, func(t *testing.T) {
			s := newScene()
			s.run("n1 state start 0", "n2 state start 0", "n1 state promote 0")
			test.change(s)
			s.expect(t, "/resource/state/primary", test.want)
		})
	}
}

func TestRejoin_WaitsForTheStatusOfEveryMember(t *testing.T) {
	s := newScene()
	whole := s.doc(t)
	s.down = "n2"
	partial := s.doc(t)
	var r Rejoin
	for i, step := range []struct {
		second  int
		quorate bool
		doc     *cibxml.Element
		want    bool
	}{
		{0, false, whole, false}, {0, true, partial, false}, {0, true, whole, true}, // the start needs no settling
		{1, true, partial, true}, // another node that joins changes nothing
		{2, false, whole, false}, {3, true, whole, false}, {5, true, partial, false}, {5, true, whole, true},
	} {
		s.View.Quorum.Quorate = step.quorate
		if r.Step(now.Add(time.Duration(step.second)*time.Second), s.View, step.doc); r.caughtUp != step.want {
			t.Errorf("step %d: caught up is %v", i, r.caughtUp)
		}
	}
}

func TestPaths_ForEachKindOfResource(t *testing.T) {
	s := newScene()
	s.run("n1 state start 0", "n1 dual promote 0", "n2 dual promote 0", "n1 cache start 0", "n2 cache start 0",
		"n1 fs start 0", "n1 web start pending")
	for target, want := range map[string]string{
		"/resource/ms/replica":                 "200",
		"/resource/ms/read-only/":              "200",
		"/resource/ms":                         "503 replica",
		"/resource/ms/standby-leader":          "503 not supported",
		"/resource/ms/replica?tag_site=north":  "200",
		"/resource/ms/replica?tag_site=south":  "503 site",
		"/resource/ms/replica?tag_rack=":       "503 rack",
		"/resource/dual/master?tag_site=south": "200",
		"/resource/dual/replica":               "503 is the primary",
		"/resource/cache/read-only":            "200",
		"/resource/cache/primary":              "404 not promotable",
		"/resource/fs/primary":                 "200",
		"/resource/fs/replica":                 "404 not promotable",
		"/resource/g/health":                   "503 starting",
		"/resource/m1/health":                  "404 no primitive",
		"/resource/ms/sync":                    "404 not a database",
		"/resource/ms/replica?lag=1":           "400 not a database",
		"/primary":                             "404 3 promotable clones",
		"/patroni":                             "404 unknown path",
		"/resource/db/replica?lga=1":           `400 "lga"`,
		"/resource/db/replica?lag=1&lag=2":     "400 more than once",
	} {
		s.expect(t, target, want)
	}
	s.attribute = `<nvpair id="n" name="noloadbalance" value="true"/>`
	s.expect(t, "/resource/ms/replica", "503 noloadbalance")
	s.expect(t, "/resource/dual/read-only", "200")
	s.run("n3 dual monitor 8", "n2 fs monitor 0")
	s.expect(t, "/resource/dual/primary", "503 n2, n3")
	s.expect(t, "/resource/fs/primary", "503 n2")
}

func TestDatabase_TheServerHasTheLastWord(t *testing.T) {
	s := newScene()
	s.run("n1 db promote 0")
	for state, want := range map[api.DatabaseState]string{api.DatabasePrimary: "200", api.DatabaseUnknown: "200",
		api.DatabaseStopped: "503 not running", api.DatabaseReplica: "503 in recovery"} {
		s.Probe.State = state
		s.expect(t, "/resource/db/primary", want)
	}
	s.Probe.State, s.primary = api.DatabasePrimary, "n2"
	s.expect(t, "/resource/db/primary", "503 not recorded")

	s.run("n1 db demote 0")
	s.Members = []api.AttrValue{{Node: "n1", Value: "standby 0 3 100 n2 - 0"},
		{Node: "n2", Value: "primary 0 3 5000 - - 0"}}
	for state, want := range map[api.DatabaseState]string{api.DatabasePrimary: "503 accepts writes",
		api.DatabaseUnknown: "503 not answered", api.DatabaseCopying: "503 copied"} {
		s.Probe.State = state
		s.expect(t, "/resource/db/replica", want)
	}
	s.Probe = api.DatabaseProbe{State: api.DatabaseReplica, Received: 4000, Replayed: 3976, Streaming: true}
	s.expect(t, "/resource/db/replica?lag=1kB", "200")
	s.expect(t, "/resource/db/replica?lag=1023", "503 1024 bytes")
	s.Probe.Received = 6000 // newer than the primary's last monitor
	s.expect(t, "/resource/db/read-only?lag=1kB", "503 2024 bytes")
	s.Probe.Unreachable = "is unreachable"
	s.expect(t, "/resource/db/replica", "503 is unreachable")
	s.Probe.Unreachable, s.Members[1].Value = "", "stopped 0 0 0 - - 0"
	s.expect(t, "/resource/db/replica?lag=1GB", "503 lag is unknown")
	s.Probe.Streaming, s.Members[1].Value = false, "primary 0 3 5000 - - 0"
	s.expect(t, "/resource/db/replica?lag=1GB", "503 does not stream")
	s.expect(t, "/resource/db/sync", "200")
	s.expect(t, "/resource/db/async", "503 is synchronous")
	s.synchronous = "n2,n3"
	s.expect(t, "/resource/db/read-only-sync", "503 not synchronous")
	s.expect(t, "/resource/db/async", "200")
	s.Members[0].Value = "standby 0 0 0 n2 - 0"
	s.expect(t, "/resource/db/replica", "503 no copy")
}

func TestParseBytes(t *testing.T) {
	for text, want := range map[string]uint64{"0": 0, "1048576": 1 << 20, "16kB": 16 << 10,
		"1.5 GB": 3 << 29, "2mb": 2 << 20} {
		if got, ok := parseBytes(text); !ok || got != want {
			t.Errorf("%q: %d, %v", text, got, ok)
		}
	}
	for _, text := range []string{"", "MB", "-1", "1e3", "NaN", "10s", "1M", "99999999999TB"} {
		if got, ok := parseBytes(text); ok {
			t.Errorf("%q is taken for %d", text, got)
		}
	}
}
