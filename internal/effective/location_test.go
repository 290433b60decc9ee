package effective

import (
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
)

func TestListEligibleNodes(t *testing.T) {
	named := func(rsc, node, score, more string) string {
		return `<rsc_location id="l" rsc="` + rsc + `" node="` + node + `" score="` + score + `" ` + more + `/>`
	}
	ruled := func(head, expression string) string {
		return `<rsc_location id="l" rsc="clone"><rule id="r" ` + head + `><expression id="e" ` + expression +
			`/></rule></rsc_location>`
	}
	const ban, exclusive = `score="-INFINITY"`, `resource-discovery="exclusive"`
	const isNotTagged = `attribute="db" operation="not_defined"`
	needsPing := ruled(ban, `attribute="pingd" operation="not_defined"`)
	for name, c := range map[string]struct{ symmetric, constraints, want string }{
		"no constraint":           {"true", "", "n1 n2 n3"},
		"ban of the clone":        {"true", named("clone", "N3", "-INFINITY", ""), "n1 n2"},
		"ban of the primitive":    {"true", named("db", "n3", "-INFINITY", `role="Started"`), "n1 n2"},
		"ban of another resource": {"true", named("other", "n3", "-INFINITY", ""), "n1 n2 n3"},
		"ban of the primary":      {"true", named("clone", "n3", "-INFINITY", `role="Master"`), "n1 n2 n3"},
		"negative score":          {"true", named("clone", "n3", "-1", ""), "n1 n2"},
		"rule":                    {"true", ruled(ban, isNotTagged), "n1 n2"},
		"rule for the primary":    {"true", ruled(ban+` role="Promoted"`, isNotTagged), "n1 n2 n3"},
		"transient attribute":     {"true", needsPing + named("clone", "n2", "-INFINITY", ""), "n1 n3"},
		"exclusive discovery":     {"true", named("clone", "n1", "0", exclusive), "n1"},
		"opt-in":                  {"false", ruled(`score="0"`, `attribute="db" operation="defined"`), "n1 n2"},
		"opt-in by a pattern":     {"false", `<rsc_location id="l" rsc-pattern="." node="n1" score="0"/>`, "n1 n2 n3"},
	} {
		const tag = `<instance_attributes id="a"><nvpair id="b" name="db" value="1"/></instance_attributes>`
		doc, err := cibxml.Parse(`<configuration><crm_config><cluster_property_set id="o">
			<nvpair id="p" name="symmetric-cluster" value="` + c.symmetric + `"/></cluster_property_set></crm_config>
			<nodes><node id="1" uname="n1">` + tag + `</node><node id="2" uname="n2">` + tag + `</node>
			<node id="3" uname="n3"/><node id="r" uname="r" type="remote"/></nodes>
			<resources><clone id="clone"><primitive id="db"/></clone><primitive id="other"/></resources>
			<constraints>` + c.constraints + `</constraints></configuration>`)
		if err != nil {
			t.Fatal(err)
		}
		if got := strings.Join(NewUndated(doc).Resource("db").ListEligibleNodes("n1"), " "); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
