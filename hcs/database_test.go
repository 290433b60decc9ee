package hcs

import (
	"cmp"
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/clusterfile/build"
	"github.com/holdfast-ha/holdfast/crmd/status"
	"github.com/holdfast-ha/holdfast/hcs/edit"
	"github.com/holdfast-ha/holdfast/hcs/forecast"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/internal/paths"
)

// shop is a cluster with a database whose primary is n1.
type shop struct {
	*fake
	t    *testing.T
	run  string
	said strings.Builder
	s    *session.Session
	// hurry gets a second signal.
	hurry chan struct{}
}

// earlier is what somebody has set before.
const earlier = `<rsc_location id="cli-prefer-shop-clone" rsc="shop-clone" role="Promoted" node="n1" score="INFINITY"/>`

func newShop(t *testing.T, record string, attrs ...api.AttrValue) *shop {
	t.Helper()
	dir := t.TempDir()
	run, err := os.MkdirTemp("", "hcs")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { os.RemoveAll(run) })
	doc := strings.Replace(startCIB, "</cluster_property_set>", `<nvpair id="cib-bootstrap-options-replication-shop" name="replication-shop" value="`+record+`"/></cluster_property_set>`, 1)
	doc = strings.Replace(doc, "<resources/><constraints/>", `<resources><clone id="shop-clone"><meta_attributes id="m"><nvpair id="m-p" name="promotable" value="true"/></meta_attributes>
<primitive id="shop" class="ocf" provider="holdfast" type="postgres"/></clone></resources><constraints>`+earlier+`</constraints>`, 1)
	if err := os.WriteFile(filepath.Join(dir, "cib.xml"), []byte(doc), 0o600); err != nil {
		t.Fatal(err)
	}
	x := &shop{fake: newFake(t, dir), t: t, run: run}
	x.attrs = attrs
	x.hurry = make(chan struct{}, 1)
	x.s = &session.Session{Hurry: x.hurry, In: strings.NewReader(""), Out: &x.said, Err: &x.said, Getenv: func(string) string { return "" }, Dirs: paths.Dirs{Run: run, Etc: dir, Var: dir},
		Now: func() time.Time { return fixedNow }}
	x.up()
	t.Cleanup(func() { _ = x.end() })
	return x
}

func (x *shop) up() {
	x.t.Helper()
	if err := x.serve(x.run, "crmd"); err != nil {
		x.t.Fatal(err)
	}
}

func (x *shop) configuration() string {
	x.mu.Lock()
	defer x.mu.Unlock()
	return x.doc.Child("configuration").String()
}

// await waits until something is in the configuration.
func (x *shop) await(text string) {
	x.t.Helper()
	for limit := time.Now().Add(time.Minute); !strings.Contains(x.configuration(), text); time.Sleep(5 * time.Millisecond) {
		if time.Now().After(limit) {
			x.t.Fatalf("%q does not come", text)
		}
	}
}

// now is what the servers say of themselves from now on.
func (x *shop) now(attrs ...api.AttrValue) {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.attrs = attrs
}

// The constraint moves the primary, and does so no longer when the command that made it was killed long ago.
func TestSwitchover_ConstraintEnds(t *testing.T) {
	x := newShop(t, "1 n1 north 2 2 n1,n2 7", says("n1", "primary 0 2 9 - - 0"), says("n2", "standby 0 2 9 n1 - 0"))
	ctx, interrupt := context.WithCancel(t.Context())
	ended := make(chan int, 1)
	go func() { ended <- Main(ctx, x.s, []string{"database", "switchover", "shop", "n2"}) }()
	x.await(`operation="eq" value="n2"`)
	x.promotes("n3")
	x.mu.Lock()
	doc := x.doc
	x.mu.Unlock()
	interrupt()
	<-ended
	for later, want := range map[time.Duration]string{0: "n2", time.Hour: "n1"} {
		f, err := forecast.Schedule(doc, fixedNow.Add(later))
		if err != nil {
			t.Fatal(err)
		}
		if !slices.ContainsFunc(f.Effects, func(e session.Effect) bool { return e.Role == "Promoted" && e.To == want }) {
			t.Errorf("%v later: %+v", later, f.Effects)
		}
	}
}

// promotes has the server run only on a node, promoted, while the promotion score is that of n1.
func (x *shop) promotes(node string) {
	x.mu.Lock()
	defer x.mu.Unlock()
	conf, section := x.doc.Child("configuration"), x.doc.Child("status")
	s := status.SetHistory(section, x.nodeNamed("n1"), nil)
	s = status.SetResource(s, x.nodeNamed(node), "shop", started(conf, edit.Find(conf, "shop")))
	n1 := s.Find("node_state", "1")
	s = s.WithChild(n1, n1.WithChild(nil, cibxml.New("transient_attributes", "id", "1").Append(cibxml.New("instance_attributes", "id", "status-1").Append(
		cibxml.New("nvpair", "id", "status-1-master-shop", "name", "master-shop", "value", "10")))))
	next := edit.SetProperties(conf, []build.Pair{{Name: "stonith-enabled", Value: "false"}}) // else the cluster would do nothing
	x.doc = x.doc.WithChild(section, s).WithChild(conf, next).WithAttr("cib-last-written", "fixture")
}

func says(node, text string) api.AttrValue {
	return api.AttrValue{Name: "replication-shop", Node: node, Value: text}
}

// The constraint of a switchover that failed stayed, and moved the primary weeks later.
func TestSwitchover_LeavesNoConstraint(t *testing.T) {
	const wish, record = `operation="eq" value="n2"`, "1 n1 north 2 2 n1,n2 7"
	for name, c := range map[string]struct {
		meanwhile func(x *shop, interrupt func())
		code      int
		says      string
		left      string // of the earlier constraint
	}{
		"it works": {func(x *shop, _ func()) { x.now(says("n2", "primary 0 3 9 - - 0"), says("n1", "standby 0 3 9 n2 - 0")) },
			api.CodeOK, "Moved shop-clone from n1 to n2.", ""},
		"it would go back": {func(x *shop, _ func()) { x.promotes("n2"); x.now(says("n2", "primary 0 3 9 - - 0")) },
			api.CodeOK, "Without the constraint cli-prefer-shop-clone", wish},
		"it is interrupted":    {func(_ *shop, interrupt func()) { interrupt() }, api.CodeError, "interrupted", earlier},
		"nobody is promoted":   {func(*shop, func()) {}, api.CodeError, "n2 was not promoted", earlier},
		"crmd is started anew": {func(x *shop, _ func()) { _ = x.end(); time.AfterFunc(time.Second, x.up) }, api.CodeError, "constraint was removed", earlier},
		"crmd is gone for good": {func(x *shop, interrupt func()) { _ = x.end(); interrupt(); x.hurry <- struct{}{} }, api.CodeError,
			"It expires at 2026-11-21 20:45:00. To remove it earlier: hcs resource clear shop-clone", wish},
	} {
		t.Run(name, func(t *testing.T) {
			x := newShop(t, record, says("n1", "primary 0 2 9 - - 0"), says("n2", "standby 0 2 9 n1 - 0"))
			ctx, interrupt := context.WithCancel(t.Context())
			defer interrupt()
			ended := make(chan int, 1)
			go func() { ended <- Main(ctx, x.s, []string{"database", "switchover", "shop", "n2"}) }()
			x.await(wish)
			c.meanwhile(x, interrupt)
			if code := <-ended; code != c.code || !strings.Contains(x.said.String(), c.says) {
				t.Errorf("exit status %d: %s", code, x.said.String())
			}
			conf := x.configuration()
			if name == "it would go back" && strings.Contains(conf, "date_expression") {
				t.Errorf("it goes back later:\n%s", conf)
			}
			if strings.Contains(conf, wish) != (c.left == wish) || strings.Contains(conf, "cli-prefer") != (c.left != "") || !strings.Contains(conf, strings.TrimSuffix(c.left, "/>")) {
				t.Errorf("the constraints are now\n%s", conf)
			}
		})
	}
}

// setScore gives n2 a promotion score.
func (x *shop) setScore(score string) {
	x.mu.Lock()
	defer x.mu.Unlock()
	section := x.doc.Child("status")
	n2 := section.Find("node_state", "2")
	attrs := cibxml.New("transient_attributes", "id", "2").Append(cibxml.New("instance_attributes", "id", "status-2").
		Append(cibxml.New("nvpair", "id", "status-2-master-shop", "name", "master-shop", "value", score)))
	x.doc = x.doc.WithChild(section, section.WithChild(n2, n2.WithChild(n2.Child("transient_attributes"), attrs)))
}

// A replica is recorded as synchronous before it gets its promotion score.
func TestSwitchover_WaitsForThePromotionScore(t *testing.T) {
	const constraint = `operation="eq" value="n2"`
	x := newShop(t, "1 n1 north 2 2 n1,n2 7", says("n1", "primary 0 2 9 - - 0"), says("n2", "standby 0 2 9 n1 - 0"))
	x.setScore("-INFINITY")
	before := make(chan string, 1)
	time.AfterFunc(time.Second, func() { before <- x.configuration(); x.setScore("-500000") })
	ended := make(chan int, 1)
	go func() { ended <- Main(t.Context(), x.s, []string{"database", "switchover", "shop", "n2"}) }()
	if strings.Contains(<-before, constraint) {
		t.Error("the switchover began while n2 could not be promoted")
	}
	x.await(constraint)
	x.now(says("n2", "primary 0 3 9 - - 0"), says("n1", "standby 0 3 9 n2 - 0"))
	if code := <-ended; code != api.CodeOK {
		t.Errorf("exit status %d: %s", code, x.said.String())
	}
}

func TestSwitchover_RefusesWithoutAPromotionScore(t *testing.T) {
	x := newShop(t, "1 n1 north 2 2 n1,n2 7", says("n1", "primary 0 2 9 - - 0"), says("n2", "standby 0 2 9 n1 - 0"))
	x.setScore("-INFINITY")
	code := Main(t.Context(), x.s, []string{"database", "switchover", "shop", "n2"})
	if code != api.CodeError || !strings.Contains(x.said.String(), "the promotion score of n2 is -INFINITY") {
		t.Errorf("exit status %d: %s", code, x.said.String())
	}
}

// The only server with the newest commits was gone for good, and nothing made another one the primary.
func TestFailover_GivesUpWhatOnlyTheLostHad(t *testing.T) {
	last := api.AttrValue{Name: "replication-shop.commit", Node: "n2", Value: "1795292100 1280"}
	for name, c := range map[string]struct {
		node, answer string
		record       string
		code         int
		says         []string
		history      string
	}{
		"the best of the rest": {"", "yes\n", "5 n2 - 3 1 n2 7", api.CodeOK, []string{"The newest commits of shop (term 3) may be only on n1", "2026-11-21 20:15:00, 15min ago", "unknown", "n2 is now the primary of shop"},
			"5 0 n2 1795293000 an~administrator~forced~a~failover~without~n1"},
		"another one": {"n3", "yes\n", "5 n3 - 3 1 n3 7", api.CodeOK, []string{"n3 is now the primary of shop"}, "5 0 n3 1795293000 an~administrator~forced~a~failover~without~n1"},
		"no":          {"", "no\n", "4 n1 north 3 1 n1 7", api.CodeError, []string{"lose every commit", "nothing was changed"}, ""},
		"one without": {"n1", "yes\n", "4 n1 north 3 1 n1 7", api.CodeError, []string{"shop is not running on n1"}, ""},
	} {
		t.Run(name, func(t *testing.T) {
			x := newShop(t, "4 n1 north 3 1 n1 7", says("n3", "standby 0 3 1024 - - 0"), says("n2", "standby 0 3 1280 - - 0"), last)
			x.first(fenced)
			x.s.AnswerFrom, x.s.In = true, strings.NewReader(c.answer)
			args := []string{"database", "failover", "shop"}
			if c.node != "" {
				args = append(args, c.node)
			}
			ended := make(chan int, 1)
			go func() { ended <- Main(t.Context(), x.s, args) }()
			if c.code == api.CodeOK {
				x.await(c.record)
				x.now(says(strings.Fields(c.record)[1], "primary 0 4 1280 - - 0"))
			}
			if code := <-ended; code != c.code {
				t.Errorf("exit status %d", code)
			}
			for _, want := range c.says {
				if !strings.Contains(x.said.String(), want) {
					t.Errorf("it does not say %q:\n%s", want, x.said.String())
				}
			}
			if conf := x.configuration(); !strings.Contains(conf, `value="`+c.record+`"`) ||
				strings.Contains(conf, `id="cib-bootstrap-options-replication-shop.history" name="replication-shop.history" value="`+c.history+`"`) != (c.history != "") {
				t.Errorf("%s", conf)
			}
		})
	}
}

// Where nothing has to be lost, or there could be two primaries, nothing is given up.
func TestFailover_Refuses(t *testing.T) {
	n2 := says("n2", "standby 0 3 1280 - - 0")
	for want, c := range map[string]struct {
		record, lost string
		attrs        []api.AttrValue
	}{
		"n1 is the primary of shop, so no failover": {"4 n1 - 3 1 n1 7", "", []api.AttrValue{says("n1", "primary 0 3 9 - - 0"), n2}},
		"no commit has to be lost":                  {"4 n1 - 3 2 n1,n2 7", "", []api.AttrValue{n2}},
		"no running server of shop":                 {"4 n1 - 3 1 n1 7", "", []api.AttrValue{says("n2", "standby 0 0 0 - - 0")}},
		"the server on n1 is replaying its WAL":     {"4 n1 - 3 1 n1 7", "", []api.AttrValue{says("n1", "standby 0 0 1300 - - 0"), n2}},
		"shop has never had a primary":              {"", "", []api.AttrValue{n2}},
		"n1 is lost and not fenced":                 {"4 n1 - 3 1 n1 7", `in_ccm="false" crmd="offline" join="down" expected="member"`, []api.AttrValue{n2}},
		"the server on n1 may still be running":     {"4 n1 - 3 1 n1 7", `in_ccm="true" crmd="online" join="member" expected="member"`, []api.AttrValue{n2}},
	} {
		x := newShop(t, c.record, c.attrs...)
		x.first(cmp.Or(c.lost, fenced))
		x.s.Yes = true
		before := x.configuration()
		if code := Main(t.Context(), x.s, []string{"database", "failover", "shop"}); code == api.CodeOK || !strings.Contains(x.said.String(), want) {
			t.Errorf("exit status %d: %s; want %q", code, x.said.String(), want)
		}
		if x.configuration() != before {
			t.Errorf("%s: the configuration is changed", want)
		}
	}
}

// fenced is the state of a node that is proven dead.
const fenced = `in_ccm="false" crmd="offline" join="down" expected="down"`

// first gives the first node another state.
func (x *shop) first(state string) {
	x.t.Helper()
	x.mu.Lock()
	defer x.mu.Unlock()
	const online = `uname="n1" in_ccm="true" crmd="online" join="member" expected="member"`
	text := x.doc.String()
	next := strings.Replace(text, online, `uname="n1" `+state, 1)
	if state == fenced { // then it runs nothing
		before, rest, _ := strings.Cut(next, "<lrm ")
		_, after, _ := strings.Cut(rest, "</lrm>")
		next = before + after
	}
	doc, err := cibxml.Parse(next)
	if err != nil || !strings.Contains(text, online) {
		x.t.Fatalf("%v\n%s", err, text)
	}
	x.doc = doc
}
