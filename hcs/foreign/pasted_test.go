package foreign

import (
	"strings"
	"testing"
)

func TestImport_ReadsWhatIsCopiedFromATerminal(t *testing.T) {
	for name, text := range map[string]string{
		"cibadmin":                    "[root@alpha ~]# cibadmin -Q\n" + shop + "\n[root@alpha ~]# ",
		"cibadmin without a name":     "# cibadmin --query\n" + shop,
		"corosync.conf of a SUSE":     "alpha:~ # cat /etc/corosync/corosync.conf\n" + conf + "alpha:~ #\n",
		"corosync.conf of a Debian":   "root@alpha:/etc/corosync# cat corosync.conf\n" + conf + "root@alpha:/etc/corosync# ",
		"a here-document":             "cat > /etc/corosync/corosync.conf <<'EOF'\n" + conf + "EOF\n",
		"crm configure show":          "[root@alpha ~]# crm configure show\nnode 1: alpha\nprimitive db ocf:test:DB\n[root@alpha ~]# ",
		"corosync.conf from a Mac":    strings.ReplaceAll(conf, "\n", "\r"),
		"crm configure from a Mac":    strings.ReplaceAll("node 1: alpha\nprimitive db ocf:test:DB \\\n op monitor interval=10s\n", "\n", "\r"),
		"crm configure show in a cat": "[root@alpha ~]# cat shop.crm\nnode 1: alpha\nprimitive db ocf:test:DB\n",
	} {
		in, err := imported(t, []byte(text))
		if err != nil {
			t.Errorf("%s: %v", name, err)
			continue
		}
		if !strings.Contains(in.Text, `name = "alpha"`) {
			t.Errorf("%s:\n%s", name, in.Text)
		}
	}
}

func TestImport_SaysThatATextIsNothingToImport(t *testing.T) {
	for _, text := range []string{"#!/bin/sh\npcs resource create a ocf:test:IP\n", "Dear all,\n", "2 nodes configured\n"} {
		if _, err := imported(t, []byte(text)); err == nil || !strings.Contains(err.Error(), "backup: it is not a corosync.conf") {
			t.Errorf("%q: %v", text, err)
		}
	}
}

// People publish files in mails and on web pages, which change them.
func TestImport_ReadsXMLAsItIsPublished(t *testing.T) {
	const cman = `<cluster name="shop" config_version="1"><clusternodes><clusternode name="alpha" nodeid="1"/></clusternodes></cluster>`
	for name, text := range map[string]string{
		"text around it":     "Hello,\nthis is our CIB:\n\n" + shop + "\nIs it right?\n",
		"a quoted mail":      "> " + strings.ReplaceAll(shop, "\n", "\n> ") + "\n",
		"Markdown":           "```xml\n" + shop + "\n```\n",
		"an old Mac":         "# cibadmin --query\r" + strings.ReplaceAll(shop, "\n", "\r") + "\r",
		"typographic quotes": strings.ReplaceAll(cman, `"`, "”"),
		"web page's spaces":  strings.ReplaceAll(cman, " ", "\u00a0"),
		"colours":            strings.ReplaceAll(cman, "<", "\x1b[0;34m<"),
		"a broken state":     strings.Replace(shop, "</configuration>", "</configuration><status><node_state id=</status>", 1),
		"broken lines":       strings.ReplaceAll(shop, `" epoch`, "\" \\  \n epoch"),
		"vi's numbers":       "  1 " + strings.ReplaceAll(strings.Replace(shop, "\n", "\n  2 ", 1), "</configuration>", "\n  3 </configuration>"),
		"a saved page":       "<pre>" + strings.NewReplacer("<", "&lt;", ">", "&gt;", `"`, "&quot;").Replace(shop) + "</pre>",
		"with corosync.conf": conf + "\nAnd the CIB:\n" + shop,
	} {
		in, err := imported(t, []byte(text))
		if err != nil {
			t.Errorf("%s: %v", name, err)
			continue
		}
		if !strings.Contains(in.Text, `name = "alpha"`) {
			t.Errorf("%s:\n%s", name, in.Text)
		}
		if broken := strings.Contains(strings.Join(in.Notes, "\n"), "is invalid, and was ignored: line "); broken != (name == "a broken state") {
			t.Errorf("%s: notes %q", name, in.Notes)
		}
	}
}

func TestImport_NamesTheLineOfTheWholeText(t *testing.T) {
	_, err := imported(t, []byte("Hello,\n\n<cib><configuration><nodes><node/></nodes></configuration></cib>\nBye\n"))
	if err == nil || !strings.Contains(err.Error(), "backup:3: <node>: ") {
		t.Error(err)
	}
}

func TestImport_ReadsTextsForCrmshAsTheyArePublished(t *testing.T) {
	const crm = "node 1: alpha\nprimitive db ocf:test:DB\n"
	in, err := imported(t, []byte("Hello,\nthis is our cluster:\n\n"+crm+"\nThe master does not start.\n\nBye\n"))
	if err != nil {
		t.Fatal(err)
	}
	if !strings.Contains(in.Text, `id = "db"`) || !strings.Contains(strings.Join(in.Notes, "\n"), "were ignored: 1-2, 7-9.") {
		t.Errorf("%q\n%s", in.Notes, in.Text)
	}
	// With corosync.conf in the same text, both are read; what cannot be read is named.
	in, err = imported(t, []byte(conf+"\nThen:\ncrm configure <<EOF\n"+crm+"EOF\n"))
	if err != nil || !strings.Contains(in.Text, `id = "db"`) || !strings.Contains(in.Text, `links = ["10.9.0.1"]`) {
		t.Errorf("%v %+v", err, in)
	}
	in, err = imported(t, []byte(conf+"\nThen:\ncrm configure <<EOF\nprimitive db ocf:test:DB params ip=$IP\nEOF\n"))
	if err != nil || !strings.Contains(strings.Join(in.Notes, "\n"), "Cannot read the crmsh configuration ") || !strings.Contains(strings.Join(in.Notes, "\n"), "backup:15: $IP is a script variable") {
		t.Errorf("%v %+v", err, in)
	}
}

func TestImport_SaysWhereAPageLeavesAPartOut(t *testing.T) {
	for _, text := range []string{
		strings.Replace(shop, "<resources>", "\n ...\n<resources>", 1),
		strings.Replace(shop, "<resources>", "\n [...]\n\nAnd so on.", 1)[:230],
	} {
		if _, err := imported(t, []byte(text)); err == nil || !strings.Contains(err.Error(), "backup:3: Part of the file is omitted here") {
			t.Errorf("%v", err)
		}
	}
	if _, err := imported(t, []byte(strings.Replace(shop, "<resources>", "<!--\n...\n--><resources>", 1))); err != nil {
		t.Error(err)
	}
}

func TestImport_NamesWhatPeopleLeaveWithoutIds(t *testing.T) {
	in, err := imported(t, []byte(strings.Replace(shop, `type="DB"/>`, `type="DB"><instance_attributes><nvpair name="port" value="1"/></instance_attributes><operations><op name="monitor" interval="10s"/></operations></primitive>`, 1)))
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{`params = { port = 1 }`, `op.monitor = { interval = "10s" }`} {
		if !strings.Contains(in.Text, want) {
			t.Errorf("%s is not in\n%s", want, in.Text)
		}
	}
	if _, err := imported(t, []byte(strings.Replace(shop, `id="db" `, "", 1))); err == nil || !strings.Contains(err.Error(), "attribute id is missing") {
		t.Errorf("a resource without a name: %v", err)
	}
}

func TestImport_NamesSettingsThatHaveNoSuccessor(t *testing.T) {
	old := strings.NewReplacer("pacemaker-3.9", "pacemaker-1.2",
		"<crm_config/>", `<crm_config><cluster_property_set id="p"><nvpair id="p1" name="default-resource-stickiness" value="5"/><nvpair id="p2" name="expected-quorum-votes" value="2"/></cluster_property_set></crm_config>`,
		`type="DB"/>`, `type="DB"><meta_attributes id="m"><nvpair id="m1" name="resource-failure-stickiness" value="-100"/></meta_attributes>`+
			`<operations><op id="o" name="start" interval="0" requires="nothing"/></operations></primitive>`).Replace(shop)
	in, err := imported(t, []byte(old))
	if err != nil {
		t.Fatal(err)
	}
	if notes := strings.Join(in.Notes, "\n"); strings.Count(notes, "is left out") != 1 || !strings.Contains(notes, ":2: resource-failure-stickiness=-100 is left out") {
		t.Error(notes)
	}
}

// A CIB that is written before its cluster has run lists no node.
func TestImport_LeavesPlacesForTheNodesOfACIBWithoutAny(t *testing.T) {
	in, err := imported(t, []byte(strings.NewReplacer(`<node id="1" uname="alpha"/>`, "",
		"<constraints/>", `<constraints><rsc_location id="l" rsc="db" node="alpha" score="5"/></constraints>`).Replace(shop)))
	if err != nil {
		t.Fatal(err)
	}
	if strings.Count(in.Text, `name = "" # fill in`) != 2 || !strings.Contains(in.Text, "ocf:test:DB") || !strings.Contains(in.Text, "alpha") {
		t.Error(in.Text)
	}
}
