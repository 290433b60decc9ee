package postgres

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/holdfast-ha/holdfast/resource-agents/arbitration"
	"github.com/holdfast-ha/holdfast/resource-agents/ocf"
)

// call runs an action with no cluster around it: the cluster's commands are not found.
func call(t *testing.T, action string, env map[string]string) (code int, said string) {
	t.Helper()
	t.Setenv("PATH", t.TempDir())
	t.Setenv("HOLDFAST_RUN_DIR", t.TempDir())
	env["HA_RSCTMP"] = t.TempDir()
	var out, errs bytes.Buffer
	code = ocf.Main(t.Context(), Agent(), ocf.Process{Args: []string{action}, Stdout: &out, Stderr: &errs,
		Env: func(name string) (string, bool) { v, ok := env[name]; return v, ok }})
	return code, errs.String()
}

// bare is a server of PostgreSQL that no action was called for.
func bare(x instance) postgreSQL {
	x.engine = postgreSQL{&x}
	return postgreSQL{&x}
}

// Probe and stop tell what is true here, whatever the parameters are and whatever is installed.
func TestProbeAndStop_WithoutAServer(t *testing.T) {
	stale := t.TempDir()
	if err := os.WriteFile(filepath.Join(stale, "postmaster.pid"), []byte("1\n"+stale+"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	for name, env := range map[string]map[string]string{
		"no parameters":         {},
		"not a path":            {"OCF_RESKEY_pgdata": "main"},
		"no such directory":     {"OCF_RESKEY_pgdata": "/nowhere/at/all"},
		"a pid of another life": {"OCF_RESKEY_pgdata": stale, "OCF_RESKEY_port": "many", "OCF_RESKEY_user": "nobody-like-this", "OCF_RESKEY_bindir": "/nowhere"},
	} {
		if code, said := call(t, "monitor", env); code != int(ocf.NotRunning) {
			t.Errorf("%s: monitor %d: %s", name, code, said)
		}
		if code, said := call(t, "stop", env); code != 0 {
			t.Errorf("%s: stop %d: %s", name, code, said)
		}
	}
}

func TestStart_SaysWhatIsWrong(t *testing.T) {
	programs := t.TempDir()
	if err := os.WriteFile(filepath.Join(programs, "postgres"), nil, 0o755); err != nil {
		t.Fatal(err)
	}
	cases := []struct {
		name, code, want string
		env              map[string]string
	}{
		{"no such user", "5", "nobody-like-this", map[string]string{"OCF_RESKEY_user": "nobody-like-this"}},
		{"root", "5", "PostgreSQL does not run as user root", map[string]string{"OCF_RESKEY_user": "root"}},
		{"no programs", "5", "there is no postgres in /nowhere", map[string]string{"OCF_RESKEY_user": "daemon", "OCF_RESKEY_bindir": "/nowhere"}},
		{"no clone", "6", "promotable=true and notify=true", map[string]string{"OCF_RESKEY_user": "daemon", "OCF_RESKEY_bindir": programs}},
		{"a remote node", "5", "ban the clone from r1",
			map[string]string{"OCF_RESKEY_CRM_meta_on_node": "r1", "OCF_RESKEY_CRM_meta_on_node_uuid": "r1"}},
		{"a port", "6", `the parameter port is "0"`, map[string]string{"OCF_RESKEY_port": "0"}},
	}
	for _, c := range cases {
		c.env["OCF_RESKEY_pgdata"] = "/nowhere/at/all"
		code, said := call(t, "start", c.env)
		if string(rune('0'+code)) != c.code || !strings.Contains(said, c.want) {
			t.Errorf("%s: %d: %s", c.name, code, said)
		}
	}
}

func TestMembers_FromWhatTheNodesPublish(t *testing.T) {
	got := asMembers(parseAttributes(`name="replication-db" host="n1" value="primary 0 2 50331976 - north 0"
name="replication-db" host="n2" value="standby 4 2 50331976 n1 - 1"
name="replication-db" host="n3" value="stopped 0 0 0 - - 0"
name="replication-db" host="n4" value=""
`))
	want := []arbitration.Member{{Node: "n1", Primary: true, Term: 2, Position: 50331976, Site: "north"},
		{Node: "n2", Locked: 4, Term: 2, Position: 50331976, Source: "n1", Priority: 1}, {Node: "n3", Dead: true}}
	if d := cmp.Diff(want, got); d != "" {
		t.Error(d)
	}
}

func TestSum_OfTheNodesAttributes(t *testing.T) {
	const out = `name="fail-count-db#promote_0" host="n1" value="2"
name="fail-count-db#promote_0" host="n2" value="INFINITY"
name="fail-count-db#promote_0" host="n3" value=""
`
	if all, one := sumOf(parseAttributes(out), ""), sumOf(parseAttributes(out), "n1"); all != 1000002 || one != 2 {
		t.Errorf("%d of all nodes, %d of n1", all, one)
	}
}

func TestNames_AreTheRuleForCommits(t *testing.T) {
	for text, r := range map[string]arbitration.Rule{
		"":                                 {Copies: 1, Members: []string{"n2"}},
		`ANY 1 ("n1", "n3")`:               {Copies: 2, Members: []string{"n1", "n2", "n3"}},
		`ANY 1 (holdfast_nobody0)`:         {Copies: 2, Members: []string{"n2"}},
		`ANY 2 ("db-1", holdfast_nobody1)`: {Copies: 3, Members: []string{"db-1", "n2"}},
	} {
		if got := formatNames(r, "n2"); got != text {
			t.Errorf("%v is written as %s, want %s", r, got, text)
		}
		if d := cmp.Diff(r, parseNames(text, "n2", r.Members)); d != "" {
			t.Errorf("%s: %s", text, d)
		}
	}
	if got := parseNames("FIRST 1 (a)", "n2", nil); got.Copies != 0 {
		t.Errorf("somebody else's setting counts as %v", got)
	}
}

// With a node name of more than 54 characters PostgreSQL refused the slot, and there was no replica.
func TestSlot_OfALongNodeName(t *testing.T) {
	long := "db-1." + strings.Repeat("x", 48)
	a, b := slot(long+".a"), slot(long+".b")
	if len(a) != 63 || a == b || !strings.HasPrefix(a, "holdfast_db_1_x") || strings.Trim(a, "abcdefghijklmnopqrstuvwxyz0123456789_") != "" {
		t.Errorf("%s (%d characters) and %s", a, len(a), b)
	}
	// Clusters have these already.
	for node, want := range map[string]string{"N1.shop": "holdfast_n1_shop", long + "y": "holdfast_db_1_" + strings.Repeat("x", 48) + "y"} {
		if got := slot(node); got != want {
			t.Errorf("%s, want %s", got, want)
		}
	}
}

func TestForked_ByTheHistoryOfThePrimary(t *testing.T) {
	history := "1\t0/3000000\tno recovery target specified\n\n3\t0/5000000\tno recovery target specified\n"
	for _, c := range []struct {
		term uint64
		at   string
		want bool
	}{{1, "0/3000000", false}, {1, "0/3000001", true}, {3, "0/4000000", false}, {2, "0/100", true}, {5, "0/100", true}} {
		if got := forked(history, c.term, lsn(c.at)); got != c.want {
			t.Errorf("term %d at %s: %v", c.term, c.at, got)
		}
	}
}

func TestFacts(t *testing.T) {
	f, err := parseFacts("t||0/3000148|0/3000060|812|RecoveryWalStream|t||f|f|host=n1 password=a|b")
	want := facts{position: 0x3000148, replayed: 0x3000060, receiver: 812, source: "n1", whole: true, streaming: true,
		waitEvent: "RecoveryWalStream", conninfo: "host=n1 password=a|b"}
	if d := cmp.Diff(want, f, cmp.AllowUnexported(facts{})); d != "" || err != nil {
		t.Error(d, err)
	}
	if f, _ := parseFacts("t|||0/3000060|0|RecoveryWalAll|f||f|f|"); f.whole {
		t.Error("a server that still replays its disk says that it knows its position")
	}
	f, _ = parseFacts(`f|1/0|||0||f|ANY 1 ("n2")|t|f|`)
	if !f.primary || f.position != 1<<32 || f.names != `ANY 1 ("n2")` || !f.slots {
		t.Errorf("%+v", f)
	}
}

// With PostgreSQL 14, whose pg_rewind does not know the option, every old primary was copied as a whole.
func TestRewind_OptionsOfEachVersion(t *testing.T) {
	for major, want := range map[int]int{13: 0, 14: 0, 15: 2, 17: 2} {
		if got := configOption(major, "/etc/postgresql/15/main/postgresql.conf"); len(got) != want || configOption(major, "") != nil {
			t.Errorf("version %d: %v", major, got)
		}
	}
}

func TestSettings_ReplaceOnlyTheirOwnLines(t *testing.T) {
	got := withSettings("# Do not edit\nprimary_conninfo = 'host=n9'\nwork_mem = '4MB'", map[string]string{"primary_conninfo": "", "primary_slot_name": "it's"})
	if want := "# Do not edit\nwork_mem = '4MB'\nprimary_conninfo = ''\nprimary_slot_name = 'it''s'\n"; got != want {
		t.Errorf("%q", got)
	}
}
