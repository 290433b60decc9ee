package corosyncconf

import (
	"errors"
	"fmt"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/holdfast-ha/holdfast/clusterfile"
)

// two is a usual file, as pcs writes it.
const two = `totem {
    version: 2
    cluster_name: shop
    transport: knet
    crypto_cipher: aes256
    crypto_hash: sha256
    token: 5000
    token_coefficient: 0x10
    consensus: 0
}

nodelist {
    node {
        ring0_addr: 10.0.0.1
        ring1_addr: 10.1.0.1
        name: n1
        nodeid: 1
    }

    node {
        ring0_addr: 10.0.0.2
        ring1_addr: db2.example
        name: n2
        nodeid: 2
        quorum_votes: 3
    }
}

quorum {
    provider: corosync_votequorum
    device {
        model: net
        votes: 1
        net {
            algorithm: LMS
            host: qnetd.example
            tie_breaker: 2
        }
        heuristics {
            mode: on
            exec_ping: /bin/ping -c "1" 10.0.0.254
        }
    }
}

logging {
    to_logfile: yes
    debug: on
}
`

func lineOf(text string) int {
	before, _, _ := strings.Cut(two, text)
	return strings.Count(before, "\n") + 1
}

func TestConvert_WritesWhatIsUsedAndReportsTheRest(t *testing.T) {
	r, err := Convert(Source{Name: "corosync.conf", Text: two, Lookup: func(host string) ([]netip.Addr, error) {
		return []netip.Addr{netip.MustParseAddr("127.0.1.1"), netip.MustParseAddr("10.1.0.2")}, nil
	}})
	if err != nil {
		t.Fatal(err)
	}
	want := `[cluster]
name = "shop"

[totem]
token = 5000
token_coefficient = 16

[logging]
level = "debug"

[[node]]
name = "n1"
id = 1
links = ["10.0.0.1", "10.1.0.1"]

[[node]]
name = "n2"
id = 2
links = ["10.0.0.2", "10.1.0.2"]
votes = 3

[quorum.device]
model = "net"
votes = 1

[quorum.device.net]
algorithm = "lms"
host = "qnetd.example"
tie_breaker = 2

[quorum.device.heuristics]
mode = "on"
exec_ping = "/bin/ping -c \"1\" 10.0.0.254"
`
	if d := cmp.Diff(want, r.Text); d != "" {
		t.Error(d)
	}
	fates := map[string]Option{}
	for _, o := range r.Options {
		fates[o.Key] = o
	}
	for key, want := range map[string]Option{
		"totem.token":              {Line: lineOf("token: 5000"), Value: "5000", Fate: Used},
		"totem.crypto_cipher":      {Line: lineOf("crypto_cipher"), Value: "aes256", Fate: NoMeaning, Why: "every packet is encrypted with AES-256-GCM"},
		"totem.consensus":          {Line: lineOf("consensus"), Value: "0", Fate: Mapped, Why: "0 means the default, so it is left out"},
		"totem.cluster_name":       {Line: lineOf("cluster_name"), Value: "shop", Fate: Mapped, Why: "[cluster] name"},
		"logging.debug":            {Line: lineOf("debug: on"), Value: "on", Fate: Mapped, Why: `[logging] level = "debug"`},
		"quorum.device.net.host":   {Line: lineOf("host:"), Value: "qnetd.example", Fate: Used},
		"nodelist.node.ring1_addr": {Line: lineOf("db2.example"), Value: "db2.example", Fate: Mapped, Why: "[[node]] links, position 2"},
	} {
		want.Key = key
		if d := cmp.Diff(want, fates[key]); d != "" {
			t.Errorf("%s: %s", key, d)
		}
	}
	if got, lines := len(r.Options), strings.Count(two, ":"); got != lines {
		t.Errorf("%d fates for %d options", got, lines)
	}
}

// conf returns a file with two nodes and the given lines in section quorum.
func conf(quorum, more string) string {
	return "totem {\n version: 2\n}\nnodelist {\n node {\n  nodeid: 1\n  name: a\n  ring0_addr: 10.0.0.1\n }\n node {\n  nodeid: 2\n  name: b\n  ring0_addr: 10.0.0.2\n }\n" +
		more + "}\nquorum {\n provider: corosync_votequorum\n" + quorum + "}\n"
}

const third = " node {\n  nodeid: 3\n  name: c\n  ring0_addr: 10.0.0.3\n }\n"

// An option that Corosync switches off is left out. If Corosync does not start with a combination, the problem names the
// line of the option.
func TestConvert_Combinations(t *testing.T) {
	for _, c := range []struct {
		name, quorum, more string
		want               string // in the text, or in the error
		bad                bool
	}{
		{"two nodes", " two_node: 1\n", "", "two_node = true\n", false},
		{"two nodes that need each other", "", "", "[quorum]\ntwo_node = false\n", false},
		{"two_node loses against the tie-breaker", " two_node: 1\n auto_tie_breaker: 1\n", "", "[quorum]\nwait_for_all = true\nauto_tie_breaker = true\n", false},
		{"two_node with three nodes", " two_node: 1\n", third, "10.0.0.3\"]\n", false},
		{"odd votes have no halves", " auto_tie_breaker: 1\n auto_tie_breaker_node: lowest\n", third, "10.0.0.3\"]\n", false},
		{"last man and tie-breaker with odd votes", " auto_tie_breaker: 1\n last_man_standing: 1\n", third, "corosync.conf:23: quorum.auto_tie_breaker: cannot be combined with last_man_standing", true},
		{"last man standing waits", " last_man_standing: 1\n wait_for_all: 0\n", third, "[quorum]\nlast_man_standing = true\n", false},
		{"votes of a cluster that has grown", " expected_votes: 1\n", third, "10.0.0.3\"]\n", false},
		{"votes down to which a cluster may shrink", " expected_votes: 1\n allow_downscale: 1\n", third, "[quorum]\nexpected_votes = 1\nallow_downscale = true\n", false},
		{"device with two_node", " two_node: 1\n device {\n  model: net\n  net {\n   host: q\n  }\n }\n", "", "corosync.conf:18: quorum.two_node: cannot be combined", true},
		{"device without a host", " device {\n  model: net\n  votes: 1\n  net {\n   algorithm: ffsplit\n  }\n }\n", "", "host: is missing", true},
		{"device with too many votes", " device {\n  model: net\n  votes: 9\n  net {\n   host: q\n   algorithm: lms\n  }\n }\n", "", "corosync.conf:20: quorum.device.votes: the quorum device has 9 votes", true},
		{"not a number", " expected_votes: many\n", "", `corosync.conf:18: quorum.expected_votes: is "many"`, true},
		{"not a truth", " wait_for_all: yes\n", "", `corosync.conf:18: quorum.wait_for_all: is "yes", must be 0 or 1`, true},
	} {
		r, err := Convert(Source{Name: "corosync.conf", Text: conf(c.quorum, c.more)})
		switch {
		case (err != nil) != c.bad:
			t.Errorf("%s: %v", c.name, err)
		case c.bad && !strings.Contains(err.Error(), c.want):
			t.Errorf("%s: %v, want %q", c.name, err, c.want)
		case !c.bad && !strings.HasSuffix(r.Text, c.want):
			t.Errorf("%s:\n%s", c.name, r.Text)
		}
	}
}

func TestConvert_NodesMayBeSilentAsLongAsBefore(t *testing.T) {
	for totem, want := range map[string]time.Duration{"": 3650, "token: 0": 3650, "token: 5000": 5650, "token_coefficient: 0": 3000, "token: 2000\n token_coefficient: 100": 2100} {
		r, err := Convert(Source{Name: "c.conf", Text: strings.Replace(conf("", third), "version: 2", "version: 2\n "+totem, 1)})
		if err != nil {
			t.Errorf("%q: %v", totem, err)
			continue
		}
		f, err := clusterfile.Parse("c.toml", []byte(r.Text))
		if err != nil || f.Totem.Effective() != want*time.Millisecond {
			t.Errorf("%q: %v\n%s", totem, err, r.Text)
		}
		for _, key := range []string{"token", "token_coefficient"} {
			said := strings.Contains(totem, key+":")
			if slices.ContainsFunc(r.Options, func(o Option) bool { return o.Key == "totem."+key && o.Fate == Added }) == said {
				t.Errorf("%q: what became of %s is not reported: %+v", totem, key, r.Options)
			}
		}
	}
}

func TestConvert_NamesStandForTheirKindOfAddress(t *testing.T) {
	both := []netip.Addr{netip.MustParseAddr("127.0.1.1"), netip.MustParseAddr("fd00::1"), netip.MustParseAddr("::ffff:10.0.0.1")}
	for _, c := range []struct {
		totem string
		list  []netip.Addr
		want  string // in the text, or in the error
	}{
		{"", both, `["fd00::1"]`},
		{"ip_version: ipv6", both, `["fd00::1"]`},
		{"ip_version: ipv4", both, `["10.0.0.1"]`},
		{"ip_version: ipv4-6", both, `["10.0.0.1"]`},
		{"ip_version: ipv4-6", both[:2], `["fd00::1"]`},
		{"transport: udp", both, `["10.0.0.1"]`},
		{"ip_version: ipv6", both[2:], "has no address for ip_version ipv6"},
	} {
		text := "totem {\n version: 2\n " + c.totem + "\n}\nnodelist {\n node {\n  ring0_addr: db1\n  name: db1\n  nodeid: 1\n }\n}\n"
		r, err := Convert(Source{Name: "c.conf", Text: text, Lookup: func(string) ([]netip.Addr, error) { return c.list, nil }})
		if got := fmt.Sprint(r, err); !strings.Contains(got, c.want) {
			t.Errorf("%q: %s, want %s", c.totem, got, c.want)
		}
	}
}

func TestConvert_ReportsEveryProblemWithItsLine(t *testing.T) {
	_, err := Convert(Source{Name: "c.conf", Text: "totem {\n version: 3\n token: x\n}\nnodelist {\n node {\n  ring0_addr: somewhere\n  nodeid: 0\n }\n}\n"})
	want := []string{"c.conf:2: totem.version:", "c.conf:3: totem.token:", "c.conf:8: nodelist.node.nodeid:"}
	for _, w := range want {
		if err == nil || !strings.Contains(err.Error(), w) {
			t.Errorf("%q is not in:\n%v", w, err)
		}
	}
}

func TestConvert_ReportsANodeWithoutNameAndAddress(t *testing.T) {
	_, err := Convert(Source{Name: "c.conf", Text: conf("", " node {\n  ring0_adr: 10.0.0.3\n }\n")})
	if want := "c.conf:15: nodelist.node: has no ring0_addr"; err == nil || err.Error() != want {
		t.Errorf("got %v, want %s", err, want)
	}
}

func TestTotem_KeepsWhatLinksAreTold(t *testing.T) {
	root, err := Parse("made", `totem {
 token: 1000
 interface {
  linknumber: 1
  knet_link_priority: 7
  knet_ping_timeout: 600
  knet_pong_count: 3
  knet_ping_interval: 100
 }
 interface {
  knet_link_priority: 0
  knet_ping_timeout: 100
  knet_pong_count: 0
 }
}
`)
	if err != nil {
		t.Fatal(err)
	}
	c := &converter{src: Source{Name: "made"}, root: root}
	want := "\n[totem]\ntoken = 1000\ntoken_coefficient = 650\n\n[[totem.interface]]\nlinknumber = 1\nknet_link_priority = 7\nknet_ping_timeout = 600\nknet_pong_count = 3\n"
	if got := c.totem(); got != want {
		t.Errorf("got %q", got)
	}
	for _, o := range c.options {
		if strings.HasPrefix(o.Key, "totem.interface.knet_ping_interval") && o.Fate != NoMeaning {
			t.Errorf("%+v", o)
		}
	}
}

func TestParse_StopsWhereCorosyncDoes(t *testing.T) {
	texts := []string{"totem {\n", "a {\nb\n}\n", "{\n}\n", "a { b\n}\n", "a {\n} b\n", "}\n", "a {\n}\n}\n", "totem { version: 2 }\n", "a {\n nokey value\n}\n",
		"a {\nb: " + strings.Repeat("x", 600) + "\n}\n", "a {\n# }\n \t# {\n b: c:d # e\n}\n", ": x\n"}
	for _, text := range texts {
		_, err := Parse("c.conf", text)
		got := "no error"
		var p clusterfile.Problem
		if errors.As(err, &p) {
			got = fmt.Sprintf("%d", p.Line)
		}
		if want, ok := corosyncSays(t, text); ok && got != want && text != ": x\n" { // where Corosync has another error in the same line
			t.Errorf("%q: %s (%v), Corosync says %s", text, got, err, want)
		}
	}
}

// corosyncSays returns the line of the error that Corosync's own parser reports.
func corosyncSays(t *testing.T, text string) (string, bool) {
	path, err := exec.LookPath("corosync")
	if err != nil {
		return "", false
	}
	file := filepath.Join(t.TempDir(), "c.conf")
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	out, _ := exec.Command(path, "-t", "-c", file).CombinedOutput() // the exit status is that of the check
	m := regexp.MustCompile(`parser error: .*:(\d+): `).FindSubmatch(out)
	if m == nil {
		return "no error", true
	}
	return string(m[1]), true
}

func FuzzConvert(f *testing.F) {
	f.Add(two)
	f.Add(conf(" two_node: 1\n", third))
	f.Add("a {\n b {\n c: d\n }\n}\nresources {\n system {\n x: y\n }\n}\n")
	f.Fuzz(func(t *testing.T, text string) {
		r, err := Convert(Source{Name: "x", Text: text})
		var list clusterfile.Problems
		switch {
		case err == nil:
			if _, err := clusterfile.Parse("", []byte(r.Text)); err != nil {
				t.Errorf("%v\n%s", err, r.Text)
			}
		case !errors.As(err, &list):
			t.Errorf("%T %v", err, err)
		}
	})
}
