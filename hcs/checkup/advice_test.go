package checkup_test

import (
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/rogpeppe/go-internal/txtar"

	"github.com/holdfast-ha/holdfast/hcs/checkup"
	"github.com/holdfast-ha/holdfast/hcs/state"
	"github.com/holdfast-ha/holdfast/tests/sketch"
)

// find returns what is said of a sketched cluster, each with its advice. That fencing is off is left out.
func find(t *testing.T, cluster string) string {
	t.Helper()
	if !strings.Contains(cluster, "-- nodes --") {
		cluster = strings.Replace(cluster, "--", "-- nodes --\nn1\nn2\n--", 1)
	}
	s, err := sketch.Read(txtar.Parse([]byte("What is said.\n" + cluster)))
	if err != nil {
		t.Fatal(err)
	}
	now := time.Unix(sketch.Now, 0).UTC()
	d, err := state.Diagnose(s.CIB, now)
	if err != nil {
		t.Fatal(err)
	}
	var lines []string
	for _, p := range checkup.Find(checkup.Facts{Cluster: state.Read(s.CIB, now), Diagnosis: d}) {
		if !strings.HasPrefix(p.Text, "fencing is disabled") {
			lines = append(lines, p.Text, "    "+p.Advice)
		}
	}
	return strings.Join(lines, "\n")
}

// The first line is the cause that has to be mended first, and its advice mends it.
func TestFind_NamesTheCauseThatCounts(t *testing.T) {
	const (
		fencing   = "-- options --\nstonith-enabled=true\n"
		replicas  = "-- resources --\n<clone id=\"cl\" meta=\"promotable=true\"><stateful id=\"A\"/></clone>\n"
		running   = "-- history --\nn1 A start\nn2 A start\n"
		wishes    = "-- attributes --\nn1 master-A=10\n"
		unwilling = "its agent has set no promotion score"
	)
	for name, c := range map[string]struct{ cluster, want string }{
		"a failure with on-fail=stop": {"-- resources --\n<dummy id=\"A\" ops=\"monitor/10,on-fail=stop\"/>\n-- history --\nn1 A start\nn1 A monitor/10 1 exit-reason=gone\nn1 A stop\n", `
A does not run: its monitor failed on n1: error (gone), and after that the cluster does not start it again (on-fail=stop)
    after fixing the cause: hcs resource cleanup A
monitor of A failed on n1: error (gone)
    after fixing the cause: hcs resource cleanup A`},
		"a failure that is forgotten by itself": {"-- resources --\n<dummy id=\"A\" meta=\"migration-threshold=1 failure-timeout=3600\"/>\n-- history --\nn1 A monitor/10 1 at=-60\nn1 A stop at=-59\nn2 A start\n-- attributes --\nn1 fail-count-A#monitor_10000=1 last-failure-A#monitor_10000=1767268740\n", `
monitor of A failed on n1: error; it may not run there until 12:59:00 (failure-timeout)
    after fixing the cause: hcs resource cleanup A`},
		"a failure that is forgotten tomorrow": {"-- resources --\n<dummy id=\"A\" meta=\"failure-timeout=86400\"/>\n-- history --\nn1 A monitor/10 1 at=-60\nn1 A start at=-50\n", `
monitor of A failed on n1: error; expires at 2026-01-02 11:59:00 (failure-timeout)
    after fixing the cause: hcs resource cleanup A`},
		"an agent that one node does not have": {"-- resources --\n<dummy id=\"A\"/>\n-- history --\nn1 A monitor 5 target=7\nn2 A start\n", `
monitor of A failed on n1: not installed; it may no longer run there
    after fixing the cause: hcs resource cleanup A`},
		"a node that nobody can fence": {"-- nodes --\nn1 lost\nn2\n" + fencing + "-- resources --\n<fence id=\"F\" meta=\"target-role=Stopped\"/><dummy id=\"A\"/><dummy id=\"B\"/>\n-- history --\nn1 A start\n", `
the fence device F is disabled, so no node can be fenced
    hcs resource enable F
node n1 is lost and has not been fenced: its resources are not started elsewhere (A)
    see hcs stonith history; if you have made sure that n1 is off: hcs stonith confirm n1
B does not run yet: it starts on n2 once n1 has been fenced
    hcs explain B`},
		"a resource that runs twice and is left alone": {"-- resources --\n<dummy id=\"A\" meta=\"multiple-active=block\"/>\n-- history --\nn1 A start\nn2 A start\n", `
A is blocked, and needs manual recovery: it is active on n1 and n2
    stop it on all nodes but one, then: hcs resource cleanup A`},
		"a resource that runs twice": {"-- resources --\n<dummy id=\"A\"/>\n-- history --\nn1 A start\nn2 A start\n", `
A is active on 2 nodes: n1 and n2
    the cluster recovers it automatically; details: hcs explain A`},
		"a chain of orders": {"-- resources --\n<dummy id=\"A\"/><dummy id=\"B\"/><dummy id=\"C\" meta=\"is-managed=false\"/>\n-- constraints --\n<rsc_order id=\"o1\" first=\"B\" then=\"A\"/><rsc_order id=\"o2\" first=\"C\" then=\"B\"/>\n", `
A does not run: it waits for B, which cannot start
    hcs resource manage C
B does not run: it waits for C, which cannot start
    hcs resource manage C
C is unmanaged (is-managed=false); it is not running, and will not be started
    hcs resource manage C`},
		"a partner that failed": {"-- resources --\n<dummy id=\"A\"/><dummy id=\"B\"/>\n-- constraints --\n<rsc_colocation id=\"c\" rsc=\"A\" with-rsc=\"B\" score=\"INFINITY\"/>\n-- history --\nn1 B monitor 5 target=7\nn2 B monitor 5 target=7\n", `
B does not run: no node may run it: n1: its monitor failed: not installed; n2: its monitor failed: not installed
    after fixing the cause: hcs resource cleanup B
A does not run: it must run with B, which does not run
    hcs explain B
monitor of B failed on n1: not installed; it may no longer run there
    after fixing the cause: hcs resource cleanup B
monitor of B failed on n2: not installed; it may no longer run there
    after fixing the cause: hcs resource cleanup B`},
		"a rule on an attribute that no node has": {"-- resources --\n<dummy id=\"A\"/>\n-- constraints --\n<rsc_location id=\"l\" rsc=\"A\"><rule id=\"r\" score=\"-INFINITY\"><expression id=\"e\" attribute=\"rack\" operation=\"not_defined\"/></rule></rsc_location>\n", `
A does not run: no node may run it: n1: rule r of location constraint l (not_defined rack); n2: rule r of location constraint l (not_defined rack)
    check the node attributes that the rule tests: hcs node attribute; or hcs constraint delete l`},
		"a rule that ends later": {"-- resources --\n<dummy id=\"A\"/>\n-- constraints --\n<rsc_location id=\"l\" rsc=\"A\"><rule id=\"r\" score=\"-INFINITY\"><date_expression id=\"e\" operation=\"lt\" end=\"2026-02-01\"/></rule></rsc_location>\n", `
A does not run: no node may run it: n1: rule r of location constraint l (date lt 2026-02-01); n2: rule r of location constraint l (date lt 2026-02-01)
    hcs constraint delete l`},
		"a resource that is called like a node": {"-- nodes --\nn1\nn2 maintenance=true\n-- resources --\n<dummy id=\"n2\" meta=\"maintenance=true\"/><dummy id=\"A\"/>\n-- history --\nn2 A start\n", `
node n2 is in maintenance
    hcs node unmaintenance n2
n2 is in maintenance; it is not running, and will not be started
    hcs resource update n2 meta maintenance=false
the state of A is unknown: it is not monitored during maintenance
    `},
		"instances from before the clone was changed": {"-- resources --\n<clone id=\"cl\" meta=\"globally-unique=true clone-max=1\"><dummy id=\"A\"/></clone>\n-- history --\nn2 A start\n", `
A is still running on n2 with its previous configuration; it is about to start on n1
    hcs explain A
Detected active orphan A running on n2
    `},
		"two nodes in standby after failures": {"-- resources --\n<dummy id=\"A\" ops=\"monitor/10,on-fail=standby\"/>\n-- history --\nn1 A start\nn1 A monitor/10 1\nn1 A stop\nn2 A start\nn2 A monitor/10 1\nn2 A stop\n", `
A does not run: no node may run it: n1: is in standby after a failure; n2: is in standby after a failure
    after fixing the cause: hcs resource cleanup --node n1; or hcs resource cleanup --node n2
monitor of A failed on n1: error
    after fixing the cause: hcs resource cleanup A
monitor of A failed on n2: error
    after fixing the cause: hcs resource cleanup A
node n1 is in standby because a resource with on-fail=standby failed there
    after fixing the cause: hcs resource cleanup --node n1
node n2 is in standby because a resource with on-fail=standby failed there
    after fixing the cause: hcs resource cleanup --node n2`},
		"no instance that wants to be promoted": {replicas + running, `
cl has no promoted instance: n1: ` + unwilling + `; n2: ` + unwilling + `
    hcs explain cl`},
		"a database without a primary": {strings.Replace(replicas, "<stateful",
			`<primitive class="ocf" provider="holdfast" type="postgres"`, 1) + running, `
cl has no promoted instance: n1: ` + unwilling + `; n2: ` + unwilling + `
    hcs explain cl; for the state of its servers: hcs database status A`},
		"a ticket for the promoted role": {replicas + "-- constraints --\n<rsc_ticket id=\"t\" rsc=\"cl\" rsc-role=\"Promoted\" ticket=\"berlin\"/>\n" + running + wishes, `
cl has no promoted instance: ticket berlin is not granted
    if no other site has the ticket: crm_ticket --ticket berlin --grant --force`},
		"a ban of the promoted role": {replicas + "-- constraints --\n<rsc_location id=\"cli-ban-cl-on-n1\" rsc=\"cl\" role=\"Promoted\" node=\"n1\" score=\"-INFINITY\"/>\n" + running + wishes, `
cl has no promoted instance: n1: location constraint cli-ban-cl-on-n1; n2: ` + unwilling + `
    hcs resource clear cl
cl is banned from promotion on n1
    hcs resource clear cl`},
		"a partner of the promoted instance": {strings.Replace(replicas, "<clone", "<dummy id=\"V\" meta=\"target-role=Stopped\"/><clone", 1) + "-- constraints --\n<rsc_colocation id=\"c\" rsc=\"cl\" rsc-role=\"Promoted\" with-rsc=\"V\" score=\"INFINITY\"/>\n" + running + wishes, `
cl has no promoted instance: it must run with V, which does not run
    hcs resource enable V
V is disabled
    hcs resource enable V`},
		"a promotion that waits": {strings.Replace(replicas, "<clone", "<dummy id=\"V\" meta=\"target-role=Stopped\"/><clone", 1) + "-- constraints --\n<rsc_order id=\"c\" first=\"V\" then=\"cl\" first-action=\"start\" then-action=\"promote\"/>\n" + running + wishes, `
cl has no promoted instance: it waits for V, which cannot start
    hcs resource enable V
V is disabled
    hcs resource enable V`},
		"no quorum for a promotion": {"quorum: no\n-- options --\nno-quorum-policy=freeze\n" + replicas + running + wishes, `
cl has no promoted instance: nothing is promoted without quorum
    hcs quorum status`},
		"a promoted instance":         {replicas + "-- history --\nn1 A promote\nn2 A start\n" + wishes, "\n"},
		"one that is not to have one": {strings.Replace(replicas, "promotable=true", "promotable=true promoted-max=0", 1) + running + wishes, "\n"},
	} {
		t.Run(name, func(t *testing.T) {
			if diff := cmp.Diff(strings.TrimPrefix(c.want, "\n"), find(t, c.cluster)); diff != "" {
				t.Error(diff)
			}
		})
	}
}
