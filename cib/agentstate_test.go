package cib

import (
	"testing"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
)

func TestWithAgentState(t *testing.T) {
	const record = `<cluster_property_set id="holdfast-agent-state">` +
		`<nvpair id="r1" name="agent-state.crm_config.master" value="db"/>` +
		`<nvpair id="r2" name="agent-state.nodes.sync" value="db"/></cluster_property_set>`
	conf := func(properties, attributes string) *cibxml.Element {
		if attributes != "" {
			attributes = `<instance_attributes id="a">` + attributes + `</instance_attributes>`
		}
		e, err := cibxml.Parse(`<configuration><crm_config>` + properties + `</crm_config><nodes><node id="1">` +
			attributes + `</node></nodes></configuration>`)
		if err != nil {
			t.Fatal(err)
		}
		return e
	}
	pair := func(name, value string) string {
		return `<nvpair id="` + name + `" name="` + name + `" value="` + value + `"/>`
	}
	master := func(node string) string {
		return `<cluster_property_set id="db">` + pair("master", node) + `</cluster_property_set>`
	}
	for name, c := range map[string]struct{ file, live, want *cibxml.Element }{
		"old values are replaced": {
			conf(master("n1"), pair("rack", "b")+pair("sync", "no")),
			conf(record+master("n2"), pair("sync", "yes")+pair("rack", "a")),
			conf(record+master("n2"), pair("sync", "yes")+pair("rack", "b"))},
		"missing values stay": {
			conf("", ""), conf(record+master("n2"), pair("rack", "a")+pair("sync", "yes")),
			conf(record+master("n2"), pair("sync", "yes"))},
		"deleted values do not come back": {conf(master("n1"), pair("sync", "no")), conf(record, ""), conf(record, "")},
		"a name counts in its own section only": {
			conf("", pair("master", "x")), conf(record, ""), conf(record, pair("master", "x"))},
		"without a record all is configuration": {
			conf(master("n1"), ""), conf(master("n2"), ""), conf(master("n1"), "")},
	} {
		if got := WithAgentState(c.file, c.live); got.Compact() != c.want.Compact() {
			t.Errorf("%s:\n got %s\nwant %s", name, got.Compact(), c.want.Compact())
		}
	}
}
