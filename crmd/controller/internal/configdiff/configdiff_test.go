package configdiff

import (
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
)

func TestSummarize_SaysWhatAndWho(t *testing.T) {
	const before = `<cib update-user="root" update-client="hcs" update-origin="n1"><configuration><crm_config><cluster_property_set id="o"><nvpair id="o-m" name="maintenance-mode" value="false"/></cluster_property_set></crm_config>` +
		`<nodes><node id="2" uname="n2"/></nodes><resources><primitive id="db" class="ocf"><operations><op id="db-m" name="monitor" interval="10s"/></operations>` +
		`<meta_attributes id="db-meta"><nvpair id="db-role" name="target-role" value="Started"/></meta_attributes></primitive></resources><constraints/></configuration></cib>`
	for _, c := range []struct{ name, old, new, want string }{
		{"a cluster option", `value="false"`, `value="true"`, "cluster option maintenance-mode=true"},
		{"a move", `<constraints/>`, `<constraints><rsc_location id="cli-prefer-db" rsc="db" node="n2" score="INFINITY"/></constraints>`, "constraint cli-prefer-db added: db on n2, INFINITY"},
		{"a stop", `value="Started"`, `value="Stopped"`, "db: target-role=Stopped"},
		{"a standby", `uname="n2"/>`, `uname="n2"><instance_attributes id="a"><nvpair id="a-s" name="standby" value="on"/></instance_attributes></node>`, "node n2: standby=on"},
		{"a removed setting", `<nvpair id="db-role" name="target-role" value="Started"/>`, ``, "db: target-role removed"},
		{"the last setting of a block", `<meta_attributes id="db-meta"><nvpair id="db-role" name="target-role" value="Started"/></meta_attributes>`, ``, "db: target-role removed"},
		{"an interval", `interval="10s"`, `interval="5s"`, "db: monitor operation: interval=5s"},
		{"a password", `<meta_attributes`, `<instance_attributes id="i"><nvpair id="i-p" name="password" value="s3cret"/></instance_attributes><meta_attributes`, "db: parameter password set"},
		{"a new resource", `<resources>`, `<resources><primitive id="vip" class="ocf"/>`, "resource vip added"},
		{"many", `<resources>`, `<resources><primitive id="a"/><primitive id="b"/><primitive id="c"/><primitive id="d"/><primitive id="e"/>`, "resource a added, resource b added, resource c added, 2 more"},
	} {
		t.Run(c.name, func(t *testing.T) {
			old, err := cibxml.Parse(before)
			if err != nil {
				t.Fatal(err)
			}
			doc, err := cibxml.Parse(strings.Replace(before, c.old, c.new, 1))
			if err != nil {
				t.Fatal(err)
			}
			if got, want := Summarize(List(old, doc), doc), c.want+" (by root with hcs on n1)"; got != want {
				t.Errorf("it says %q, want %q", got, want)
			}
		})
	}
}

func TestIsAgentState_AlthoughTheRecordHasMoved(t *testing.T) {
	parse := func(pairs string) *cibxml.Element {
		doc, err := cibxml.Parse(`<cib><configuration><crm_config><cluster_property_set id="o">` + pairs +
			`</cluster_property_set></crm_config></configuration></cib>`)
		if err != nil {
			t.Fatal(err)
		}
		return doc
	}
	const option = `<nvpair id="m" name="maintenance-mode" value="false"/>`
	changes := List(parse(`<nvpair id="r" name="replication-shop" value="1"/>`+option),
		parse(option+`<nvpair id="r" name="replication-shop" value="2"/>`))
	if !IsAgentState(changes) {
		t.Errorf("these changes would abort a transition: %q", changes)
	}
}
