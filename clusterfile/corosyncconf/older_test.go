package corosyncconf

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

// nodes returns a file with two nodes, each with these lines.
func nodes(totem, first, second string) string {
	return "totem {\n version: 2\n cluster_name: shop\n" + totem + "}\nnodelist {\n node {\n" + first + " }\n node {\n" + second + " }\n}\n"
}

func TestConvert_TakesOverIDsOfOlderClusters(t *testing.T) {
	names := map[string]string{"168361985": "alpha", "168361986": "beta"}
	for name, c := range map[string]struct {
		text string
		want string // in the cluster file
		said string // in the report
	}{
		"32 bits": {nodes("", "  ring0_addr: 10.9.0.1\n  name: alpha\n  nodeid: 168361985\n", "  ring0_addr: 10.9.0.2\n  name: beta\n  nodeid: 168361986\n"),
			"name = \"beta\"\nid = 2\nlinks = [\"10.9.0.2\"]", "168361986 mapped [[node]] id = 2: the highest node id is 65535"},
		"none": {nodes("", "  ring0_addr: 10.9.0.1\n  name: alpha\n", "  ring0_addr: 10.9.0.2\n  name: beta\n"),
			"name = \"alpha\"\nid = 1\n", "1 added the id of alpha; Corosync derived 168361985 from its address"},
		"none, and the names are in the CIB": {nodes("", "  ring0_addr: 10.9.0.1\n", "  ring0_addr: 10.9.0.2\n"), "name = \"beta\"\nid = 2\n", "the id of beta"},
		"none with IPv6": {nodes("", "  ring0_addr: fd00::1\n  name: alpha\n", "  ring0_addr: fd00::2\n  name: beta\n"),
			"name = \"beta\"\nid = 2\n", "2 added the id of beta, which had none"},
		"numbered from 1000": {nodes("", "  ring0_addr: 10.9.0.1\n  name: alpha\n  nodeid: 1002\n", "  ring0_addr: 10.9.0.2\n  name: beta\n  nodeid: 1001\n"),
			"name = \"alpha\"\nid = 1002\n", "1002 mapped [[node]] id"},
		"the node that breaks a tie": {nodes("", "  ring0_addr: 10.9.0.1\n  name: alpha\n  nodeid: 168361985\n", "  ring0_addr: 10.9.0.2\n  name: beta\n  nodeid: 168361986\n") +
			"quorum {\n provider: corosync_votequorum\n auto_tie_breaker: 1\n auto_tie_breaker_node: 168361986 168361985\n}\n",
			"auto_tie_breaker_node = \"2 1\"\n", "auto_tie_breaker_node = 2 1: the node ids have changed"},
		"for qnetd too": {nodes("", "  ring0_addr: 10.9.0.1\n  name: alpha\n  nodeid: 168361985\n", "  ring0_addr: 10.9.0.2\n  name: beta\n  nodeid: 168361986\n") +
			"quorum {\n provider: corosync_votequorum\n device {\n  model: net\n  net {\n   host: q\n   algorithm: ffsplit\n   tie_breaker: 168361986\n  }\n }\n}\n",
			"tie_breaker = 2\n", "tie_breaker = 2"},
	} {
		r, err := Convert(Source{Name: "c.conf", Text: c.text, Names: names})
		if err != nil {
			t.Errorf("%s: %v", name, err)
			continue
		}
		if !strings.Contains(r.Text, c.want) {
			t.Errorf("%s: %q is not in:\n%s", name, c.want, r.Text)
		}
		if !slices.ContainsFunc(r.Options, func(o Option) bool { return strings.Contains(fmt.Sprintf("%s %s %s", o.Value, o.Fate, o.Why), c.said) }) {
			t.Errorf("%s: %q is not in: %+v", name, c.said, r.Options)
		}
	}
}

const (
	ring0   = " interface {\n  ringnumber: 0\n  bindnetaddr: 10.9.0.0\n  mcastaddr: 239.255.1.1\n  mcastport: 5409\n }\n"
	ring1   = " interface {\n  ringnumber: 1\n  bindnetaddr: 10.10.0.0\n }\n"
	members = " transport: udpu\n interface {\n  ringnumber: 1\n  member {\n   memberaddr: 10.10.0.1\n  }\n  member {\n   memberaddr: 10.10.0.2\n  }\n }\n" +
		" interface {\n  ringnumber: 0\n  member {\n   memberaddr: 10.9.0.1\n  }\n  member {\n   memberaddr: 10.9.0.2\n  }\n }\n"
)

func TestConvert_FindsNodesThatAreInNoList(t *testing.T) {
	generated := map[string]string{"168361985": "alpha", "168361986": "beta"}
	for name, c := range map[string]struct {
		totem string
		names map[string]string
		want  []string // in the text, or in the error
	}{
		"member lists":                             {members, generated, []string{"name = \"beta\"\nid = 2\nlinks = [\"10.9.0.2\", \"10.10.0.2\"]"}},
		"member lists alone":                       {members, nil, []string{"name = \"fill-in-2\"\nid = 2\nlinks = [\"10.9.0.2\", \"10.10.0.2\"]"}},
		"multicast":                                {ring0, generated, []string{"name = \"alpha\"\nid = 1\nlinks = [\"10.9.0.1\"]", "port = 5409"}},
		"multicast without the highest bit":        {strings.Replace(ring0, "10.9.0.0", "192.168.0.0", 1), map[string]string{"1084751873": "alpha"}, []string{"links = [\"192.168.0.1\"]"}},
		"multicast over a second ring":             {ring0 + ring1, generated, []string{"links = [\"10.9.0.1\", \"2001:db8:"}},
		"multicast with ids that people chose":     {ring0, map[string]string{"2": "beta", "1": "alpha"}, []string{"name = \"beta\"\nid = 2\nlinks = [\"2001:db8:"}},
		"multicast with names as ids":              {ring0, map[string]string{"beta": "beta", "alpha": "alpha"}, []string{"name = \"beta\"\nid = 2\nlinks = [\"2001:db8:"}},
		"multicast, and nobody knows the nodes":    {ring0, nil, []string{"name = \"fill-in-2\"\nid = 2\nlinks = [\"2001:db8:", "port = 5409"}},
		"multicast with three expected votes":      {ring0 + "}\nquorum {\n provider: corosync_votequorum\n expected_votes: 3\n", nil, []string{"name = \"fill-in-3\""}},
		"neither a list nor a link":                {"", generated, []string{"nodelist: has no node"}},
		"a second list that is longer":             {strings.Replace(members, "  member {\n   memberaddr: 10.9.0.2\n  }\n", "", 1), generated, []string{"exceeds the number of members of the first ring"}},
		"rrp_mode is what link_mode was called":    {ring0 + " rrp_mode: active\n", generated, []string{"link_mode = \"active\""}},
		"link_mode counts more than rrp_mode":      {ring0 + " rrp_mode: active\n link_mode: passive\n", generated, []string{"link_mode = \"passive\""}},
		"rrp_mode none is for one ring":            {ring0 + " rrp_mode: none\n", generated, []string{"[totem]\ntoken = 3000"}},
		"an rrp_mode that Corosync 3 passes over":  {ring0 + " rrp_mode: passiv\n", generated, []string{"[totem]\ntoken = 3000"}},
		"an option that is there twice is so once": {ring0 + " token: 1\n token: 5000\n", generated, []string{"token = 5000"}},
	} {
		r, err := Convert(Source{Name: "c.conf", Text: "totem {\n version: 2\n" + c.totem + "}\n", Names: c.names, Cluster: "shop"})
		text := fmt.Sprint(err)
		if err == nil {
			text = r.Text
			if !strings.HasPrefix(text, "[cluster]\nname = \"shop\"\n") {
				t.Errorf("%s: the cluster has another name than in the CIB:\n%s", name, text)
			}
			twice := map[string]int{}
			for _, o := range r.Options {
				if o.Fate != Added && o.Fate != Missing {
					twice[fmt.Sprint(o.Line, o.Key)]++
				}
			}
			for o, n := range twice {
				if n > 1 {
					t.Errorf("%s: %s is reported %d times", name, o, n)
				}
			}
		}
		for _, want := range c.want {
			if !strings.Contains(text, want) {
				t.Errorf("%s: %q is not in:\n%s", name, want, text)
			}
		}
	}
}

func TestConvert_KnowsTheSectionsOfCorosync1(t *testing.T) {
	text := "compatibility: whitetank\n" + conf(" two_node: 1\n", "") + "service {\n name: pacemaker\n ver: 0\n}\naisexec {\n user: root\n group: root\n}\namf {\n mode: disabled\n}\n"
	r, err := Convert(Source{Name: "c.conf", Text: "\xef\xbb\xbf" + strings.NewReplacer("\n", "\r\n", "\n ", "\r\n\u00a0 ").Replace(text)})
	if err != nil {
		t.Fatal(err)
	}
	services := 0
	for _, o := range r.Options {
		if strings.HasPrefix(o.Key, "service") {
			services++
		}
		if o.Fate == Unknown || strings.HasPrefix(o.Key, "service") && o.Why == "" {
			t.Errorf("%+v", o)
		}
	}
	if services == 0 {
		t.Errorf("the section service is not reported: %+v", r.Options)
	}
}

// pcs cluster link remove leaves numbers out. What is said of link 2 is then of the second link.
func TestConvert_NumbersTheLinksAnewWhereSomeAreLeftOut(t *testing.T) {
	link := func(number, priority string) string {
		return " interface {\n  linknumber: " + number + "\n  knet_link_priority: " + priority + "\n }\n"
	}
	r, err := Convert(Source{Name: "c.conf", Text: nodes(link("2", "20")+link("1", "10")+link("0", "5"),
		"  ring0_addr: 10.9.0.1\n  ring2_addr: 10.8.0.1\n  name: alpha\n  nodeid: 1\n", "  ring0_addr: 10.9.0.2\n  ring2_addr: 10.8.0.2\n  name: beta\n  nodeid: 2\n")})
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"linknumber = 0\nknet_link_priority = 5\n", "linknumber = 1\nknet_link_priority = 20\n"} {
		if !strings.Contains(r.Text, want) {
			t.Errorf("%q is not in:\n%s", want, r.Text)
		}
	}
	if strings.Contains(r.Text, "= 10\n") {
		t.Errorf("a link without addresses has settings:\n%s", r.Text)
	}
}

func TestConvert_TakesAnAddressThatIsThereTwiceOnce(t *testing.T) {
	r, err := Convert(Source{Name: "c.conf", Text: nodes("", "  ring0_addr: 10.9.0.1\n  ring1_addr: 10.9.0.1\n  name: alpha\n  nodeid: 1\n",
		"  ring0_addr: 10.9.0.2\n  ring1_addr: 10.9.0.2\n  name: beta\n  nodeid: 2\n")})
	if err != nil {
		t.Fatal(err)
	}
	if !strings.Contains(r.Text, `links = ["10.9.0.1"]`) {
		t.Errorf("%s", r.Text)
	}
}
