package corosync

import (
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/clusterfile/corosyncconf"
)

func TestCompareSection_NamesSettingsThatAreNotInEffect(t *testing.T) {
	running := map[string]string{"totem.token": "1000", "quorum.two_node": "1",
		"nodelist.node.0.name": "n1", "nodelist.node.0.nodeid": "1", "nodelist.node.0.ring0_addr": "10.0.0.1",
		"nodelist.node.1.name": "n2", "nodelist.node.1.nodeid": "2", "nodelist.node.1.ring0_addr": "10.0.0.2"}
	const n1, n2 = "node {|name: n1|ring0_addr: 10.0.0.1|}|", "node {|name: n2|ring0_addr: n2.example|}|"
	for _, c := range []struct {
		text string
		ours bool
		want string
	}{
		{"totem {|token: 1000|}|quorum {|two_node: 1|wait_for_all: 0|}|nodelist {|" + n2 + n1 + "}", true, ""},
		{"totem {|token: 30000|}", true, "line 2: totem.token is 1000, not 30000"},
		{"logging {|debug: on|}", true, "line 2: logging.debug is not set"},
		{"logging {|to_syslog: yes|}", false, ""},
		{"nodelist {|" + n1 + n2 + "node {|name: n3|}|}", false, "line 11: nodelist.node.2.name is not set"},
		{"nodelist {|" + n1 + "}", true, "line 1: the cluster has more nodes than this nodelist"},
	} {
		file, err := corosyncconf.Parse("corosync.conf", strings.ReplaceAll(c.text, "|", "\n")+"\n")
		if err != nil {
			t.Fatal(err)
		}
		if got := strings.Join(compareSection(file, "", running, c.ours), "; "); got != c.want {
			t.Errorf("%s\n got %s\nwant %s", c.text, got, c.want)
		}
	}
}
