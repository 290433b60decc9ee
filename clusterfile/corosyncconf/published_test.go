package corosyncconf

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

const pair = `totem {
  version: 2
  cluster_name: shop
}
nodelist {
  node {
    ring0_addr: 10.9.0.1
    name: alpha
    nodeid: 1
  }
}
`

func TestConvert_ReadsWhatIsCopiedFromPagesAndMails(t *testing.T) {
	want, err := Convert(Source{Name: "c.conf", Text: pair})
	if err != nil {
		t.Fatal(err)
	}
	for name, text := range map[string]string{
		"a mail":              "> " + strings.ReplaceAll(strings.TrimSpace(pair), "\n", "\n> ") + "\n",
		"a wiki":              "```\n" + pair + "```\n",
		"an old Mac":          strings.ReplaceAll(pair, "\n", "\r"),
		"a terminal":          "\x1b[0;32m" + strings.ReplaceAll(pair, ":", "\x1b[0m:"),
		"with its title":      "* corosync.conf, the same on both nodes\n" + pair,
		"a command's":         "    cat /etc/corosync/corosync.conf\n" + strings.ReplaceAll(pair, "\n", "\n\n    "),
		"a page's directives": ".. code-block:: ini\n   :linenos:\n\n" + pair + "{{< /highlight >}}\nNote: it is the same on every node.\n",
		"a script":            "setup() {\n  if true; then\n" + pair + "  fi\n}\n",
		"one line":            strings.Replace(pair, "node {\n    ring0_addr: 10.9.0.1\n    name: alpha\n    nodeid: 1\n  }", "node { ring0_addr: 10.9.0.1 name: alpha nodeid: 1 }", 1),
		"a here-document":     "CONF=$(cat <<EOF\n" + pair + "EOF\n)\n",
	} {
		r, err := Convert(Source{Name: "c.conf", Text: text})
		if err != nil {
			t.Errorf("%s: %v", name, err)
			continue
		}
		if d := cmp.Diff(want.Text, r.Text); d != "" {
			t.Errorf("%s: %s", name, d)
		}
	}
}

func TestConvert_SaysWhatAPublishedFileLacks(t *testing.T) {
	for text, want := range map[string]string{
		strings.Replace(pair, "version: 2", "[...]", 1): "c.conf:2: Part of the file is omitted here",
		pair + "...\n": "c.conf:12: Part of the file is omitted here",
		strings.Replace(pair, "10.9.0.1", `"${NODE_IP}"`, 1):          "c.conf:7: ${NODE_IP} is a script variable",
		strings.Replace(pair, "nodeid: 1", "nodeid: $ID", 1):          "c.conf:9: $ID is a script variable",
		strings.Replace(pair, "version: 2", "version: 2\n  so on", 1): "c.conf:3: Line is not opening or closing section or key value",
	} {
		if _, err := Convert(Source{Name: "c.conf", Text: text}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v, want %s", err, want)
		}
	}
	if _, err := Convert(Source{Name: "c.toml", Text: "# ours\n[totem]\ntoken = 1\n[a]\nb = { c = 1 }\n"}); err == nil || !strings.Contains(err.Error(), "c.toml:2: Line is not") {
		t.Errorf("a file of another kind: %v", err)
	}
	for text, want := range map[string]string{
		strings.Replace(pair, "10.9.0.1", "<address of alpha>", 1):          "c.conf:7: <address of alpha> is a placeholder; replace it with the value",
		strings.Replace(pair, "version: 2", "version: 1", 1):                `c.conf:2: totem.version: is "1", must be 2`,
		strings.Replace(pair, "nodelist {", "nodelist { # ours", 1):         "c.conf:5: Extra characters after opening bracket",
		strings.Replace(pair, "node {", "node { name: a, b nodeid: 1 }", 1): "c.conf:6: Extra characters after opening bracket",
	} {
		if _, err := Convert(Source{Name: "c.conf", Text: text}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v, want %s", err, want)
		}
	}
	if _, err := Parse("c.conf", "EOF\n"); err == nil {
		t.Error("Corosync would not start with what Parse has read")
	}
}

func TestConvert_ReportsWhatStandsInANode(t *testing.T) {
	r, err := Convert(Source{Name: "c.conf", Text: strings.Replace(pair, "nodeid: 1", "nodeid: 1\n    link {\n      addr: 10.9.0.7\n    }", 1)})
	if err != nil {
		t.Fatal(err)
	}
	for _, o := range r.Options {
		if o.Key == "nodelist.node.link.addr" && o.Fate == Unknown && o.Line == 11 {
			return
		}
	}
	t.Errorf("nothing is said of link: %+v", r.Options)
}

func TestConvert_TakesNoOptionOutsideOfSectionsFromAPage(t *testing.T) {
	r, err := Convert(Source{Name: "c.conf", Text: "Note: as it was\n" + strings.Replace(pair, "version: 2", "version: 2\n  nodeid:", 1) + "token: 5000\nprimitive x ocf:heartbeat:Dummy\n"})
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, o := range r.Options {
		if !strings.Contains(o.Key, ".") || o.Key == "totem.nodeid" {
			got = append(got, o.Key+" "+string(o.Fate)+" "+o.Why)
		}
	}
	if d := cmp.Diff([]string{"totem.nodeid no meaning it has no value", "token unknown options must be inside a section"}, got); d != "" {
		t.Error(d)
	}
}

func TestParse_TakesABraceOnTheNextLine(t *testing.T) {
	root, err := Parse("c.conf", "totem\r\n{\r\n version: 2\r\n}\r\n")
	if err != nil || len(root.Sections) != 1 || root.Sections[0].Name != "totem" || root.Sections[0].Keys[0].Line != 3 {
		t.Errorf("%+v, %v", root, err)
	}
}
