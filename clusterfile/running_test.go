package clusterfile

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/api"
)

// Each text says how a changed key takes effect in a running cluster.
const (
	corosyncd = "corosyncd follows"
	crmd      = "crmd follows"
	fenced    = "fenced follows"
	everyone  = "every daemon follows"
	cpgd      = "cpgd follows"
	web       = "hcs web serve follows"
	restart   = "needs a restart"
	refused   = "is refused"
)

// inForce says, for every key that does not become part of the CIB, which daemons follow a change. Sections that only crmd
// uses have one row each.
var inForce = map[string]string{
	"cluster.name": refused, "cluster.port": refused, "cluster.crmd_port": refused, "cluster.fenced_port": refused,

	"totem.token": everyone, "totem.token_coefficient": everyone, "totem.consensus": everyone, "totem.stall_grace": everyone,
	"totem.token_retransmits_before_loss_const": corosyncd, "totem.join": corosyncd, "totem.token_warning": corosyncd, "totem.link_mode": corosyncd,
	"totem.interface": corosyncd, "totem.interface.linknumber": corosyncd, "totem.interface.knet_link_priority": corosyncd,
	"totem.interface.knet_ping_timeout": corosyncd, "totem.interface.knet_pong_count": corosyncd,

	"node.name": refused, "node.id": refused, "node.links": everyone, "node.votes": corosyncd, "node.throttle": crmd,
	"node.standby": crmd, "node.maintenance": crmd, "node.attributes": crmd, "node.utilization": crmd,

	"quorum.expected_votes": corosyncd, "quorum.two_node": corosyncd, "quorum.provider": corosyncd, "quorum.device": corosyncd,
	"quorum.wait_for_all": restart, "quorum.auto_tie_breaker": restart, "quorum.auto_tie_breaker_node": restart, "quorum.last_man_standing": restart,
	"quorum.last_man_standing_window": restart, "quorum.allow_downscale": restart, "quorum.expected_votes_tracking": restart,

	"logging.level": everyone,

	"fencing.driver": fenced, "fencing.drivers": fenced, "fencing.budget": fenced, "fencing.probe": fenced, "fencing.rate_limit": fenced,
	"fencing.rate_window": fenced, "fencing.io_fence": fenced, "fencing.sbd": fenced,

	"system.sched_rr": restart, "system.priority": restart,

	"web.listen": web, "web.port": web, "web.certificate": web, "web.key": web, "web.name": web,
	"metrics.listen": everyone, "metrics.crmd_port": crmd, "metrics.corosyncd_port": corosyncd, "metrics.fenced_port": fenced,

	"health_check.listen": crmd, "health_check.port": crmd, "health_check.resource": crmd,

	"cpg.enabled": corosyncd, "cpg.port": refused, "cpg.uids": cpgd, "cpg.gids": cpgd,

	"throttle": crmd, "detector": crmd, "vitals": crmd, "monitor": crmd, "supervise": crmd,
}

const twoNodes = `[cluster]
name = "shop"
[[node]]
name = "n1"
id = 1
links = ["10.0.0.1"]
[[node]]
name = "n2"
id = 2
links = ["10.0.0.2"]
`

// changedBy has an example of a change for each key that is not followed, and for some that are.
var changedBy = map[string][2]string{
	"cluster.name":        {`name = "shop"`, `name = "store"`},
	"cluster.port":        {`name = "shop"`, "name = \"shop\"\nport = 5555"},
	"cluster.crmd_port":   {`name = "shop"`, "name = \"shop\"\ncrmd_port = 5555"},
	"cluster.fenced_port": {`name = "shop"`, "name = \"shop\"\nfenced_port = 5555"},
	"cpg.port":            {`[cluster]`, "[cpg]\nport = 5555\n[cluster]"},
	"node.name":           {`name = "n2"`, `name = "n3"`},
	"node.id":             {`id = 2`, `id = 3`},
	"node.links":          {`links = ["10.0.0.2"]`, `links = ["10.0.0.3"]`},
	"quorum.two_node":     {`[cluster]`, "[quorum]\ntwo_node = false\n[cluster]"},
	// With two_node = true, which is the default here, it does not bring two_node along.
	"quorum.wait_for_all":             {`[cluster]`, "[quorum]\ntwo_node = true\nwait_for_all = false\n[cluster]"},
	"quorum.auto_tie_breaker":         {`[cluster]`, "[quorum]\nauto_tie_breaker = true\n[cluster]"},
	"quorum.auto_tie_breaker_node":    {`[cluster]`, "[quorum]\nauto_tie_breaker_node = 2\n[cluster]"},
	"quorum.last_man_standing":        {`[cluster]`, "[quorum]\nlast_man_standing = true\n[cluster]"},
	"quorum.last_man_standing_window": {`[cluster]`, "[quorum]\nlast_man_standing_window = 5000\n[cluster]"},
	"quorum.allow_downscale":          {`[cluster]`, "[quorum]\nallow_downscale = true\n[cluster]"},
	"quorum.expected_votes_tracking":  {`[cluster]`, "[quorum]\nexpected_votes_tracking = true\n[cluster]"},
	"system.sched_rr":                 {`[cluster]`, "[system]\nsched_rr = false\n[cluster]"},
	"system.priority":                 {`[cluster]`, "[system]\npriority = 5\n[cluster]"},
	"totem.token":                     {"[totem]\n", "[totem]\ntoken = 5000\n"},
	"vitals":                          {`[cluster]`, "[vitals]\ndisks = [\"/srv\"]\n[cluster]"},
}

func TestRunning_SaysOfEveryKeyWhetherItIsFollowed(t *testing.T) {
	known := map[string]bool{}
	text := twoNodes + "[totem]\n[[totem.interface]]\nlinknumber = 0\n"
	now, err := Parse("now", []byte(text))
	if err != nil {
		t.Fatal(err)
	}
	for _, s := range now.Rest.doc.sections {
		for key := range s.known {
			if _, ignored := NoUse(key); !ignored {
				known[strings.NewReplacer("[0]", "", "[1]", "").Replace(s.Path(key))] = true
			}
		}
	}
	for _, key := range slices.Sorted(maps.Keys(known)) {
		section, _, _ := strings.Cut(key, ".")
		if !slices.Contains(Own, section) && section != "node" || key == section && inForce[key] == "" || ignoredKeys[key] {
			continue
		}
		if inForce[key] == "" {
			t.Errorf("%s: it is not said who follows it", key)
		}
	}
	members := []api.Member{{Name: "n1", ID: 1, Addrs: []string{"10.0.0.1"}}, {Name: "n2", ID: 2, Addrs: []string{"10.0.0.2"}}}
	for key, how := range inForce {
		change, ok := changedBy[key]
		if !ok {
			if how == restart || how == refused {
				t.Errorf("%s %s: there is no change to try that with", key, how)
			}
			continue
		}
		next, err := Parse("next", []byte(strings.Replace(text, change[0], change[1], 1)))
		if err != nil {
			t.Errorf("%s: %v", key, err)
			continue
		}
		got := "is followed"
		if err := next.Follows(now, members); err != nil {
			got = refused
		}
		if list := next.Restarts(now); len(list) > 0 {
			got = restart
			if list[0].Key != key || !strings.Contains(list[0].How, "hcs cluster") {
				t.Errorf("%s: %+v", key, list)
			}
		}
		if got != how && !(got == "is followed" && strings.HasSuffix(how, "follows")) {
			t.Errorf("%s %s, got that it %s", key, how, got)
		}
	}
}

// ignoredKeys have no effect at all. plan and apply say so.
var ignoredKeys = map[string]bool{
	"quorum.votes": true, "quorum.leaving_timeout": true, "system.move_to_root_cgroup": true, "system.allow_knet_handle_fallback": true, "system.state_dir": true,
	"logging.to_stderr": true, "logging.to_logfile": true, "logging.to_syslog": true, "logging.logfile": true, "logging.logfile_priority": true,
	"logging.syslog_priority": true, "logging.syslog_facility": true, "logging.timestamp": true, "logging.fileline": true, "logging.function_name": true,
	"logging.blackbox": true, "logging.logger_subsys": true, "logging.debug": true,
	"totem.interface.knet_ping_interval": true, "totem.interface.knet_ping_precision": true, "totem.interface.knet_transport": true,
	"totem.interface.bindnetaddr": true, "totem.interface.broadcast": true, "totem.interface.mcastaddr": true, "totem.interface.mcastport": true,
	"totem.interface.ttl": true,
}

func TestRelinked_NamesNodesThatKeepNoLink(t *testing.T) {
	file := func(links ...string) *File {
		text := "[cluster]\nname = \"shop\"\n"
		for i, l := range links {
			text += fmt.Sprintf("[[node]]\nname = \"n%d\"\nid = %d\nlinks = [%s]\n", i+1, i+1, l)
		}
		f, err := Parse("", []byte(text))
		if err != nil {
			t.Fatal(err)
		}
		return f
	}
	now := file(`"10.0.0.1", "10.1.0.1"`, `"10.0.0.2", "10.1.0.2"`, `"10.0.0.3", "10.1.0.3"`)
	for _, c := range []struct {
		next *File
		want string
	}{
		{now, "[]"},
		{file(`"10.0.0.1"`, `"10.0.0.2"`, `"10.0.0.3"`), "[]"},
		{file(`"10.1.0.1"`, `"10.1.0.2"`, `"10.1.0.3"`), "[n1 n2 n3]"},
		{file(`"10.0.0.1"`, `"10.0.0.2"`, `"10.0.0.9"`), "[n3]"},
	} {
		if got := fmt.Sprint(c.next.Relinked(now)); got != c.want {
			t.Errorf("%v: got %s, want %s", c.next.Nodes, got, c.want)
		}
	}
}

// A cluster that loses its quorum stops everything.
func TestFollows_KeepsTheQuorumOfThoseWhoAreThere(t *testing.T) {
	node := func(id, votes int) string {
		return fmt.Sprintf("[[node]]\nname = \"n%d\"\nid = %d\nvotes = %d\nlinks = [\"10.0.0.%d\"]\n", id, id, votes, id)
	}
	const start = "[cluster]\nname = \"shop\"\n"
	three := node(1, 1) + node(2, 1) + node(3, 1)
	for _, c := range []struct {
		name, now, next string
		members         int
		want            string
	}{
		{"too many expected votes", three, three + "[quorum]\nexpected_votes = 9\n", 3, "3 votes are present, 5 would be needed"},
		{"as many as there may be", three, three + "[quorum]\nexpected_votes = 5\n", 3, ""},
		{"the votes of a node that is off", three, node(1, 1) + node(2, 1) + node(3, 3), 2, "2 votes are present, 3 would be needed"},
		{"more new nodes than old ones", three, three + node(4, 1) + node(5, 1) + node(6, 1), 3, "3 votes are present, 4 would be needed"},
		{"a new node", three, three + node(4, 1), 3, ""},
		{"a second node", node(1, 1), node(1, 1) + node(2, 1), 1, ""},
		{"there is no quorum anyway", three, three + "[logging]\nlevel = \"debug\"\n", 1, ""},
	} {
		now, err := Parse("now", []byte(start+c.now))
		if err != nil {
			t.Fatal(err)
		}
		next, err := Parse("next", []byte(start+c.next))
		if err != nil {
			t.Fatal(err)
		}
		var members []api.Member
		for _, n := range now.Nodes[:c.members] {
			members = append(members, api.Member{Name: n.Name, ID: n.ID})
		}
		switch err := next.Follows(now, members); {
		case c.want == "" && err != nil, c.want != "" && (err == nil || !strings.Contains(err.Error(), c.want)):
			t.Errorf("%s: %v, want %q", c.name, err, c.want)
		}
	}
}
