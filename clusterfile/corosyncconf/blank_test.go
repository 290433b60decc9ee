package corosyncconf

import (
	"errors"
	"net/netip"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/clusterfile"
	"github.com/holdfast-ha/holdfast/clusterfile/export"
)

// Files are looked at on other machines too, and many have neither names nor addresses.
func TestConvert_LeavesBlankWhatNobodyKnowsHere(t *testing.T) {
	known := func(host string) ([]netip.Addr, error) {
		if host == "db1" {
			return []netip.Addr{netip.MustParseAddr("10.9.0.1")}, nil
		}
		return nil, errors.New("no such host")
	}
	for name, c := range map[string]struct {
		text       string
		names      map[string]string
		want       string // in the cluster file
		key, value string // of what is reported as missing
	}{
		"no host is known here": {text: nodes("", "  ring0_addr: a\n  nodeid: 1\n", "  ring0_addr: b\n  nodeid: 2\n"),
			want: "name = \"b\"\nid = 2\nlinks = [\"\"] # fill in the address\n", key: "nodelist.node.ring0_addr", value: "b"},
		"one host is known here": {text: nodes("", "  ring0_addr: db1\n  nodeid: 1\n", "  ring0_addr: db2\n  nodeid: 2\n"),
			want: "links = [\"10.9.0.1\"]\n\n[[node]]\nname = \"db2\"\nid = 2\nlinks = [\"\"] # fill in the address\n", key: "nodelist.node.ring0_addr", value: "db2"},
		"the addresses are commented out": {text: nodes("", "  name: a\n  #ring0_addr: x\n", "  name: b\n"),
			want: "name = \"b\"\nid = 2\nlinks = [\"\"] # fill in the address\n", key: "nodelist.node.ring0_addr"},
		"the nodes have no names": {text: nodes("", "  ring0_addr: 10.9.0.1\n  nodeid: 1\n", "  ring0_addr: 10.9.0.2\n  nodeid: 2\n"),
			want: "name = \"\" # fill in what uname -n prints there\nid = 2\nlinks = [\"10.9.0.2\"]\n", key: "nodelist.node.name"},
	} {
		r, err := Convert(Source{Name: "c.conf", Text: c.text, Names: c.names, Lookup: known})
		if err != nil {
			t.Errorf("%s: %v", name, err)
			continue
		}
		text, _, _ := export.LeaveBlank(r.Text)
		if !strings.Contains(text, c.want) {
			t.Errorf("%s: %q is not in:\n%s", name, c.want, text)
		}
		if _, err := clusterfile.Parse("c.toml", []byte(text)); err == nil {
			t.Errorf("%s: a cluster could be made of a file with blanks", name)
		}
		said := false
		for _, o := range r.Options {
			said = said || o.Fate == Missing && o.Key == c.key && o.Value == c.value && o.Line > 0
		}
		if !said {
			t.Errorf("%s: %s %s is not reported as missing: %+v", name, c.key, c.value, r.Options)
		}
	}
	_, err := Convert(Source{Name: "c.conf", Text: nodes("", "  ring0_addr: 10.9.0.1\n  nodeid: 1\n", "  ring0_addr: 10.9.0.2\n  nodeid: 7\n"), Names: map[string]string{"1": "alpha", "2": "beta"}})
	if err == nil || !strings.Contains(err.Error(), "c.conf:10: nodelist.node: has no name, and no node in the CIB has its id") {
		t.Errorf("a node that the CIB does not have: %v", err)
	}
}

func TestConvert_ReadsPastRemarksInALine(t *testing.T) {
	text := nodes(" window_size: 500     # default 50\n token: 4000\t# slow\n", "  ring0_addr: 10.9.0.1 #rack 2\n  name: alpha\n  nodeid: 1\n", "  ring0_addr: 10.9.0.2\n  name: beta\n  nodeid: 2\n")
	r, err := Convert(Source{Name: "c.conf", Text: text})
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"token = 4000\n", "links = [\"10.9.0.1\"]"} {
		if !strings.Contains(r.Text, want) {
			t.Errorf("%s is not in:\n%s", want, r.Text)
		}
	}
}
