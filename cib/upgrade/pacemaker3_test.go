package upgrade

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/cib/schema"
)

// document makes a CIB of the content of its sections.
func document(t *testing.T, name, options, nodes, resources, constraints string) *cibxml.Element {
	t.Helper()
	doc, err := cibxml.Parse(`<cib validate-with="` + name + `" epoch="1" num_updates="0" admin_epoch="0"><configuration><crm_config>` +
		`<cluster_property_set id="options">` + options + `</cluster_property_set></crm_config><nodes>` + nodes + `</nodes><resources>` +
		resources + `</resources><constraints>` + constraints + `</constraints></configuration></cib>`)
	if err != nil {
		t.Fatal(err)
	}
	return doc
}

const dummy = `<primitive id="a" class="ocf" provider="pacemaker" type="Dummy"/>`

func TestTo_Pacemaker3AndBack(t *testing.T) {
	const others = `<nvpair id="o2" name="no-quorum-policy" value="freeze"/><nvpair id="o3" name="concurrent-fencing" value="false"/>`
	old := document(t, "pacemaker-3.9", `<nvpair id="o1" name="stonith-enabled" value="false"/>`+others,
		`<node id="1" uname="n1"/>`, dummy, "").WithAttr("crm_feature_set", cib.FeatureSet)
	want := document(t, "pacemaker-4.0", `<nvpair id="o1" name="fencing-enabled" value="false"/>`+others,
		`<node id="1" uname="n1"/>`, dummy, "").WithAttr("crm_feature_set", cib.FeatureSet)
	text := old.String()
	got, err := To(old, schema.Pacemaker3)
	if err != nil {
		t.Fatal(err)
	}
	if d := cmp.Diff(want.String(), got.String()); d != "" {
		t.Errorf("for Pacemaker 3 (-want +got)\n%s", d)
	}
	back, err := To(got, schema.Newest)
	if err != nil {
		t.Fatal(err)
	}
	if d := cmp.Diff(text, back.String()); d != "" {
		t.Errorf("for Pacemaker 2 (-want +got)\n%s", d)
	}
	if old.String() != text {
		t.Error("the document that was given has changed")
	}
}

// What Pacemaker 3 does not know any more gets the form that it has there.
func TestTo_Pacemaker3ReplacesWhatIsGone(t *testing.T) {
	old := document(t, "pacemaker-3.9",
		`<nvpair id="o1" name="stonith-action" value="poweroff"/><nvpair id="o2" name="remove-after-stop" value="true"/>`+
			`<nvpair id="o3" name="crmd-transition-delay" value="2s"/><nvpair id="o4" name="stonith-enabled" value="true"/>`+
			`<nvpair id="o5" name="fencing-enabled" value="false"/>`,
		`<node id="1" uname="n1"/><node id="2" uname="router" type="ping"/>`,
		`<master id="m">`+dummy+`</master>`,
		`<rsc_location id="l" rsc="m"><rule id="r1" score="1"><expression id="e1" attribute="x" operation="defined"/></rule>`+
			`<rule id="r2" score="2"><expression id="e2" attribute="y" operation="defined"/></rule></rsc_location>`)
	want := document(t, "pacemaker-4.0",
		`<nvpair id="o1" name="fencing-action" value="off"/><nvpair id="o3" name="transition-delay" value="2s"/>`+
			`<nvpair id="o5" name="fencing-enabled" value="false"/>`,
		`<node id="1" uname="n1"/><node id="2" uname="router" type="member"/>`,
		`<clone id="m"><meta_attributes id="m-promotable" score="INFINITY"><nvpair id="m-promotable-value" name="promotable" value="true"/></meta_attributes>`+dummy+`</clone>`,
		`<rsc_location id="l" rsc="m"><rule id="r1" score="1"><expression id="e1" attribute="x" operation="defined"/></rule></rsc_location>`+
			`<rsc_location id="l-2" rsc="m"><rule id="r2" score="2"><expression id="e2" attribute="y" operation="defined"/></rule></rsc_location>`+
			`<rsc_location id="no-resources-on-2" rsc-pattern=".*" score="-INFINITY" node="router" resource-discovery="never"/>`)
	got, err := To(old, schema.Pacemaker3)
	if err != nil {
		t.Fatal(err)
	}
	if d := cmp.Diff(want.String(), got.String()); d != "" {
		t.Errorf("(-want +got)\n%s", d)
	}
}

// With several instances on a node, a clone is unique by default only since Pacemaker 3.
func TestTo_KeepsWhetherAClonesInstancesDiffer(t *testing.T) {
	for _, c := range []struct{ from, to, nodeMax, want string }{
		{schema.Newest, schema.Pacemaker3, "2", "false"}, {schema.Pacemaker3, schema.Newest, "2", "true"},
		{schema.Pacemaker3, schema.Newest, "1", ""}, {schema.Newest, "pacemaker-3.10", "2", ""},
	} {
		got, err := To(document(t, c.from, "", "", `<clone id="c"><meta_attributes id="m"><nvpair id="n" name="clone-node-max" value="`+c.nodeMax+`"/></meta_attributes>`+dummy+`</clone>`, ""), c.to)
		if err != nil {
			t.Fatal(err)
		}
		if unique := cib.Values(cib.Section(got, "resources").Child("clone"), "meta_attributes")["globally-unique"]; unique != c.want {
			t.Errorf("%+v: globally-unique=%q", c, unique)
		}
	}
}

func TestTo_KeepsThatPacemaker3FencesNodesAtOnce(t *testing.T) {
	for _, c := range []struct{ from, options, want string }{
		{schema.Pacemaker3, "", "true"}, {schema.Pacemaker3, `<nvpair id="o" name="concurrent-fencing" value="false"/>`, "false"}, {"pacemaker-3.10", "", ""},
	} {
		got, err := To(document(t, c.from, c.options, "", dummy, ""), schema.Newest)
		if err != nil {
			t.Fatal(err)
		}
		if is := cib.Option(cib.Section(got, "crm_config"), "concurrent-fencing"); is != c.want {
			t.Errorf("%+v: concurrent-fencing=%q", c, is)
		}
	}
}

func TestTo_Refusals(t *testing.T) {
	upstart := document(t, "pacemaker-3.9", "", "", `<primitive id="job" class="upstart" type="cron"/>`, "")
	for _, c := range []struct {
		doc        *cibxml.Element
		name, want string
	}{
		{upstart, schema.Pacemaker3, "job has the class upstart, which Pacemaker 3 does not support"},
		{upstart, "pacemaker-5.0", "cannot be converted to schema pacemaker-5.0, only to pacemaker-3.9, pacemaker-3.10 and pacemaker-4.0"},
		{document(t, "pacemaker-4.0", "", "", `<master id="m">`+dummy+`</master>`, ""), schema.Newest, "Cannot upgrade configuration (claiming schema pacemaker-4.0)"},
	} {
		if _, err := To(c.doc, c.name); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("to %s: %v, want %s", c.name, err, c.want)
		}
	}
}

// A CIB of Pacemaker 3 is understood as it is, and an upgrade leaves it alone.
func TestToNewest_LeavesPacemaker3Alone(t *testing.T) {
	for _, name := range []string{"pacemaker-3.10", "pacemaker-4.0"} {
		doc := document(t, name, "", "", dummy, "")
		for _, f := range []func(*cibxml.Element) (*cibxml.Element, error){ToNewest, ToCurrent} {
			if got, err := f(doc); err != nil || got != doc {
				t.Errorf("%s becomes %v, %v", name, got, err)
			}
		}
	}
}
