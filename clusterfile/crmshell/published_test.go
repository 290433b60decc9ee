package crmshell

import (
	"slices"
	"strings"
	"testing"
)

const shop = "node 1: a\nprimitive x Dummy \\\n\tparams fake=1\nprimitive y Dummy\ngroup g x y\nproperty stonith-enabled=false\n"

func TestPublished_FindsTheObjectsAmongOtherLines(t *testing.T) {
	plainly, err := Parse("crm.txt", shop)
	if err != nil {
		t.Fatal(err)
	}
	status := "Online: [ a ]\n Clone Set: g [x]\n     Started: [ a ]\n* Node a: online\nNode a: online\nMaster/Slave Set: m [x]\n"
	for name, c := range map[string]struct {
		text   string
		others []int
	}{
		"a mail":            {"Hello,\n\nnode a does not start. In order to find out why,\nplease look:\n\n" + shop + "\nThe group g x is fine.\nRegards\n", []int{1, 3, 4, 13, 14}},
		"a page":            {"# Our cluster\n```\n" + shop + "```\nThe property is important, as the\norder of things\n", []int{10, 11}},
		"a status":          {"n1:~ # crm configure show\n" + shop + "n1:~ # crm status\n" + status, []int{8, 9, 10, 11, 12, 13, 14}},
		"steps of a page":   {"First:\n" + strings.Replace(shop, "group", "\nThen:\n\ngroup", 1), []int{1, 7}},
		"a here-document":   {"#!/bin/sh\nIP=10.0.0.1\ncrm configure <<EOF\n" + shop + "commit\nEOF\nsleep 3\ntimeout=3\n", []int{2, 12, 13}},
		"a pipe":            {"echo start\ncat <<-'E' | crm configure\n" + shop + "E\n", []int{1}},
		"calls":             {"set -e\nsleep 1\ncrm resource stop x ;\ncrm configure node 1: a\ncrm configure primitive x Dummy \\\n params fake=1 ;\ncrm configure primitive y Dummy; sleep 3\ncrm configure group g x y > /dev/null 2>&1\nsudo crm configure property stonith-enabled=false || exit 1\nDIR=/tmp\n", []int{1, 2, 3, 10}},
		"root's prompt":     {"Type this:\n# crm configure node 1: a\n# crm configure primitive x Dummy params fake=1\n# crm configure primitive y Dummy\n# crm configure group g x y\n# crm configure property stonith-enabled=false\n", []int{1}},
		"a session's steps": {"crm(live)# ra\ncrm(live)ra# list lsb\napache2   cron\ncrm(live)configure# node 1: a\n" + shop[strings.Index(shop, "primitive"):], []int{1, 2, 3}},
	} {
		part, others := Published(c.text)
		doc, err := Parse("crm.txt", part)
		if err != nil {
			t.Errorf("%s: %v\n%s", name, err, part)
			continue
		}
		if got, want := doc.Child("configuration").Compact(), plainly.Child("configuration").Compact(); got != want {
			t.Errorf("%s: %s", name, got)
		}
		if !slices.Equal(others, c.others) {
			t.Errorf("%s: left out %v, want %v", name, others, c.others)
		}
	}
}

func TestPublished_KeepsWhatIsMistyped(t *testing.T) {
	for text, want := range map[string]string{
		"Hello,\n" + shop + "gruop h y\n":                                "crm.txt:8: gruop h: crmsh has no such object",
		"Hello,\n" + shop + "primitve z Dummy\n":                         "crm.txt:8: primitve z: crmsh has no such object",
		"Hello,\n" + shop + "location l x near a\n":                      "crm.txt:8: location l: \"near\" is not a score followed by a colon",
		"Hello,\n" + shop + "<rsc_colocation id=\"c\"/>\n":               "crm.txt:8: <rsc_colocation: is XML",
		"crm configure <<EOF\nprimitive x Dummy params fake=$IP\nEOF\n":  "crm.txt:2: $IP is a script variable",
		"sleep 3\ncrm configure node a; sudo crm configure node b\n":     "crm.txt:2: another crm command follows",
		"Hello,\n" + shop + "\nAs an example:\n\norder o inf: foo bar\n": "crm.txt:11: <rsc_order id=\"o\">: attribute first refers to \"foo\"",
	} {
		part, _ := Published(text)
		if _, err := Parse("crm.txt", part); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v, want %s", text, err, want)
		}
	}
}

func TestPublished_FindsNoObjectInOtherTexts(t *testing.T) {
	for _, text := range []string{
		"", "Dear all,\n", "2 nodes configured\n", "#!/bin/sh\npcs resource create x ocf:test:IP\n",
		"totem {\n  version: 2\n}\nnodelist {\n  node {\n    ring0_addr: 10.0.0.1\n    name: a\n  }\n}\n",
		"[cluster]\nname = \"a\"\n\n[[node]]\nname = \"a\"\n",
		"The primitive types are simple.\nIn order to use them, a master is needed.\n",
	} {
		if part, _ := Published(text); part != "" {
			t.Errorf("%q: %q", text, part)
		}
	}
}

func FuzzPublished(f *testing.F) {
	f.Add("Hello,\n" + shop)
	f.Add("crm configure <<EOF\nprimitive a b\nEOF\n")
	f.Fuzz(func(t *testing.T, text string) {
		part, others := Published(text)
		if lines := strings.Count(part, "\n"); slices.ContainsFunc(others, func(n int) bool { return n > lines }) {
			t.Errorf("a line that is not there: %v of %d", others, lines)
		}
	})
}
