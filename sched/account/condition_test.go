package account_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/rogpeppe/go-internal/txtar"

	"github.com/holdfast-ha/holdfast/sched"
	"github.com/holdfast-ha/holdfast/sched/account"
	"github.com/holdfast-ha/holdfast/tests/sketch"
)

// Each case is a cluster of two nodes and what is said of its resources.
func TestConditions(t *testing.T) {
	const failedStart = "-- history --\nn1 A start 1 exit-reason=missing\n-- attributes --\nn1 fail-count-A#start_0=INFINITY last-failure-A#start_0=1767268000\nn2 standby=on\n"
	for name, c := range map[string]struct{ cluster, want string }{
		"it runs":             {"-- resources --\n<dummy id=\"A\"/>\n-- history --\nn1 A start\n", "A on n1"},
		"nothing keeps it":    {"-- resources --\n<dummy id=\"A\"/>\n", "A coming n1: it is about to start on n1"},
		"disabled":            {"-- resources --\n<dummy id=\"A\" meta=\"target-role=Stopped\"/>\n", "A disabled A: A has target-role=Stopped"},
		"a disabled group":    {"-- resources --\n<group id=\"g\" meta=\"target-role=Stopped\"><dummy id=\"A\"/></group>\n", "A disabled g: g has target-role=Stopped"},
		"disabled by default": {"-- resources --\n<dummy id=\"A\"/>\n-- rsc_defaults --\n<meta_attributes id=\"d\"><nvpair id=\"x\" name=\"target-role\" value=\"Stopped\"/></meta_attributes>\n", "A disabled rsc_defaults: rsc_defaults has target-role=Stopped"},
		"unmanaged":           {"-- resources --\n<dummy id=\"A\" meta=\"is-managed=false\"/>\n", "A unmanaged A: A has is-managed=false"},
		"maintenance, but not of a member": {"-- resources --\n<group id=\"g\" meta=\"maintenance=true\"><dummy id=\"A\" meta=\"maintenance=false\"/><dummy id=\"B\"/></group>\n-- history --\nn1 A start\nn1 B start\n",
			"A on n1; B maintenance g on n1: g is in maintenance"},
		"a node in maintenance": {"-- nodes --\nn1 maintenance=true\nn2\n-- resources --\n<dummy id=\"A\"/>\n-- history --\nn1 A start\n", "A maintenance n1 on n1: node n1 is in maintenance"},
		"a node in maintenance, with a resource that was managed by hand": {"-- nodes --\nn1 maintenance=true\nn2\n-- resources --\n<dummy id=\"A\" meta=\"is-managed=true\"/>\n-- history --\nn1 A start\n",
			"A maintenance n1 on n1: node n1 is in maintenance"},
		"a disabled group with a member that was enabled by hand": {"-- resources --\n<group id=\"g\" meta=\"target-role=Stopped\"><dummy id=\"A\" meta=\"target-role=Started\"/></group>\n",
			"A disabled g: g has target-role=Stopped"},
		"the cluster in maintenance": {"-- options --\nmaintenance-mode=true\n-- resources --\n<dummy id=\"A\"/>\n", "A maintenance: the whole cluster is in maintenance"},
		"a stop that failed without fencing": {"-- resources --\n<dummy id=\"A\"/>\n-- history --\nn1 A start\nn1 A stop 1\n",
			"A blocked on n1: its stop failed on n1: error"},
		"a stop that failed of what never ran": {"-- resources --\n<dummy id=\"A\"/>\n-- history --\nn1 A stop 1 crm-debug-origin=never_ran\n",
			"A blocked never ran on n1: its stop failed on n1: error"},
		"an instance that cannot be stopped": {"-- resources --\n<clone id=\"cl\"><dummy id=\"A\"/></clone>\n-- history --\nn1 A start\nn2 A start\nn2 A stop 1\n",
			"A blocked on n1, n2 stuck on n2: its stop failed on n2: error"},
		"it has just failed": {"-- resources --\n<dummy id=\"A\"/>\n" + failedStart, "A failed on n1: its start failed on n1: error (missing)"},
		"it failed everywhere": {"-- resources --\n<dummy id=\"A\"/>\n" + strings.Replace(failedStart, "-- attr", "n1 A stop\n-- attr", 1),
			"A forbidden: no node may run it: n1: its start failed: error (missing); n2: is in standby | n1 failures: its start failed: error (missing) | n2 standby n2: is in standby"},
		"its agent calls it not configured": {"-- resources --\n<dummy id=\"A\"/>\n-- history --\nn1 A start 6 exit-reason=missing\nn1 A stop\n-- attributes --\nn1 fail-count-A#start_0=INFINITY last-failure-A#start_0=1767268000\n",
			"A forbidden: no node may run it: n1: its start failed: not configured (missing); n2: not tried, because the agent refused the configuration on n1 | n1 failures: its start failed: not configured (missing) | n2: not tried, because the agent refused the configuration on n1"},
		"a ban": {"-- resources --\n<dummy id=\"A\"/>\n-- constraints --\n<rsc_location id=\"cli-ban-A-on-n1\" rsc=\"A\" node=\"n1\" score=\"-INFINITY\"/><rsc_location id=\"far\" rsc=\"A\" node=\"n2\" score=\"-5\"/>\n", "A forbidden: no node may run it: n1: location constraint cli-ban-A-on-n1; n2: location constraint far | n1 banned cli-ban-A-on-n1: location constraint cli-ban-A-on-n1 | n2 constraint far: location constraint far"},
		"a ticket": {"-- resources --\n<dummy id=\"A\"/>\n-- constraints --\n<rsc_ticket id=\"t\" rsc=\"A\" ticket=\"berlin\"/><rsc_location id=\"far\" rsc=\"A\" node=\"n2\" score=\"-INFINITY\"/>\n",
			"A forbidden: it may not run on any node: ticket berlin is not granted (constraint t) | n1 ticket berlin: ticket berlin is not granted (constraint t) | n2 ticket berlin: ticket berlin is not granted (constraint t)"},
		"a rule":          {"-- resources --\n<dummy id=\"A\"/>\n-- constraints --\n<rsc_location id=\"odd\" rsc=\"A\"><rule id=\"r\" score=\"-INFINITY\"><expression id=\"e\" attribute=\"#uname\" operation=\"defined\"/></rule></rsc_location>\n", "A forbidden: no node may run it: n1: rule r of location constraint odd; n2: rule r of location constraint odd | n1 constraint odd: rule r of location constraint odd | n2 constraint odd: rule r of location constraint odd"},
		"standby":         {"-- nodes --\nn1 standby=on\nn2 offline\n-- resources --\n<dummy id=\"A\"/>\n", "A forbidden: no node may run it: n1: is in standby; n2: is offline | n1 standby n1: is in standby | n2 offline n2: is offline"},
		"its friend":      {"-- resources --\n<dummy id=\"A\"/><dummy id=\"B\" meta=\"target-role=Stopped\"/>\n-- constraints --\n<rsc_colocation id=\"c\" rsc=\"A\" with-rsc=\"B\" score=\"INFINITY\"/>\n", "A waiting B: it must run with B, which does not run; B disabled B: B has target-role=Stopped"},
		"its predecessor": {"-- resources --\n<dummy id=\"A\"/><dummy id=\"B\" meta=\"target-role=Stopped\"/>\n-- constraints --\n<rsc_order id=\"o\" first=\"B\" then=\"A\"/>\n", "A waiting B: it waits for B, which cannot start; B disabled B: B has target-role=Stopped"},
		"a clone before it": {"-- resources --\n<clone id=\"cl\" meta=\"target-role=Stopped\"><dummy id=\"B\"/></clone><dummy id=\"A\"/>\n-- constraints --\n<rsc_order id=\"o\" first=\"cl\" then=\"A\"/>\n",
			"B disabled cl: cl has target-role=Stopped; A waiting cl: it waits for cl, which cannot start"},
		"nothing is promoted": {"-- resources --\n<clone id=\"cl\" meta=\"promotable=true\"><dummy id=\"A\" meta=\"target-role=Unpromoted\"/></clone><dummy id=\"B\"/>\n-- constraints --\n<rsc_colocation id=\"c\" rsc=\"B\" with-rsc=\"cl\" with-rsc-role=\"Promoted\" score=\"INFINITY\"/>\n-- history --\nn1 A start\nn2 A start\n",
			"A on n1, n2; B waiting cl: it must run where cl is promoted, but that is not promoted anywhere"},
		"its node is lost": {"-- nodes --\nn1 lost\nn2\n-- options --\nstonith-enabled=true\n-- resources --\n<dummy id=\"A\" meta=\"target-role=Stopped\"/>\n-- history --\nn1 A start\n",
			"A lost n1 on n1: n1 is lost and has not been fenced"},
		"the rest of a group": {"-- resources --\n<group id=\"g\"><dummy id=\"A\" meta=\"target-role=Stopped\"/><dummy id=\"B\"/><dummy id=\"C\"/></group>\n",
			"A disabled A: A has target-role=Stopped; B waiting A: it must run with A, which does not run; C waiting A: it must run with A, which does not run"},
		"a disabled group with a member that is left alone": {"-- resources --\n<group id=\"g\" meta=\"target-role=Stopped\"><dummy id=\"A\"/><dummy id=\"B\" meta=\"is-managed=false\"/></group>\n-- history --\nn1 A start\nn1 B start\n",
			"A disabled g held by B on n1: B has to stop first, and the cluster does not stop it; B unmanaged B on n1: B has is-managed=false"},
		"a circle": {"-- resources --\n<dummy id=\"A\"/><dummy id=\"B\"/><dummy id=\"C\"/>\n-- constraints --\n<rsc_order id=\"o\" first=\"B\" then=\"A\"/><rsc_order id=\"p\" first=\"A\" then=\"B\"/><rsc_order id=\"q\" first=\"A\" then=\"C\"/>\n", "A circling: its orders contradict each other; B circling: its orders contradict each other; C circling: its orders contradict each other"},
		"a failure after which it stays stopped": {"-- resources --\n<dummy id=\"A\" ops=\"monitor/10,on-fail=stop\"/>\n-- history --\nn1 A start\nn1 A monitor/10 1 exit-reason=gone\nn1 A stop\n",
			"A halted: its monitor failed on n1: error (gone), and after that the cluster does not start it again (on-fail=stop)"},
		"its node is well, but another one has to be fenced": {"-- nodes --\nn1 lost\nn2\n-- options --\nstonith-enabled=true\n-- resources --\n<fence id=\"F\"/><dummy id=\"A\"/>\n-- history --\nn2 F start\n",
			"F on n2; A coming n2: it starts on n2 once n1 has been fenced"},
		"its friend runs where it may not stay": {"-- nodes --\nn1\nn2 standby=on\n-- resources --\n<group id=\"g\"><dummy id=\"A\"/><dummy id=\"B\"/></group>\n-- constraints --\n<rsc_location id=\"far\" rsc=\"g\" node=\"n1\" score=\"-5\"/>\n-- history --\nn2 A start\n",
			"A on n2; B waiting A: it must run with A, which cannot stay where it is"},
		"no fence device":                   {"-- options --\nstonith-enabled=true\n-- resources --\n<dummy id=\"A\"/>\n", "A unfenceable: nothing is started without a fence device"},
		"no quorum":                         {"quorum: no\n-- resources --\n<dummy id=\"A\"/>\n", "A inquorate: nothing is started without quorum"},
		"a clone whose instances get names": {"-- resources --\n<clone id=\"cl\" meta=\"globally-unique=true\"><dummy id=\"A\"/></clone>\n-- history --\nn1 A start\nn2 A start\n", "A coming n1 on n1, n2: it is about to start on n1"},
		"a clone":                           {"-- resources --\n<clone id=\"cl\"><dummy id=\"A\"/></clone>\n-- history --\nn1 A start\n", "A on n1"},
	} {
		t.Run(name, func(t *testing.T) {
			text := c.cluster
			if !strings.Contains(text, "-- nodes --") {
				text = strings.Replace(text, "--", "-- nodes --\nn1\nn2\n--", 1)
			}
			s, err := sketch.Read(txtar.Parse([]byte("A condition.\n" + text)))
			if err != nil {
				t.Fatal(err)
			}
			in := sched.Input{Doc: s.CIB, Now: sketch.Now, Zone: time.UTC}
			m := sched.Parse(in)
			var got []string
			for _, x := range account.Conditions(sched.Plan(m, in, sched.Options{Explain: true}), sched.Loops(m, in)) {
				got = append(got, say(x))
			}
			if diff := cmp.Diff(c.want, strings.Join(got, "; ")); diff != "" {
				t.Error(diff)
			}
		})
	}
}

func say(c account.Condition) string {
	text := strings.Join(strings.Fields(fmt.Sprint(c.Resource, " ", c.Cause, " ", c.Source)), " ")
	if c.NeverRan {
		text += " never ran"
	}
	if c.Held != "" {
		text += " held by " + c.Held
	}
	if len(c.On) > 0 {
		text += " on " + strings.Join(c.On, ", ")
	}
	if len(c.Stuck) < len(c.On) && len(c.Stuck) > 0 {
		text += " stuck on " + strings.Join(c.Stuck, ", ")
	}
	if c.Why != "" {
		text += ": " + c.Why
	}
	for _, o := range c.Obstacles {
		text += " | " + strings.Join(strings.Fields(fmt.Sprint(o.Node, " ", o.Is, " ", o.About)), " ") + ": " + o.Why
	}
	return text
}
