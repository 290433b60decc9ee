package simfuzz

import (
	"context"
	"os"
	"slices"
	"testing"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
)

// mistaken is our crm_simulate with a planted mistake: it misreads each element of its input.
type mistaken func(*cibxml.Element)

func (misread mistaken) run(ctx context.Context, args []string) (int, string, string) {
	path := args[slices.Index(args, "-x")+1]
	raw, err := os.ReadFile(path)
	if err != nil {
		return crashed, "", err.Error()
	}
	doc, err := cibxml.Parse(string(raw))
	if err != nil {
		return crashed, "", err.Error()
	}
	doc.Walk(func(e *cibxml.Element) bool {
		misread(e)
		return true
	})
	if err := os.WriteFile(path, []byte(doc.String()), 0o644); err != nil {
		return crashed, "", err.Error()
	}
	return Ours{}.run(ctx, args)
}

// supersededCluster has a group, a clone and a rule that Pacemaker 3 reads differently: n1 lacks the attribute.
const supersededCluster = `<cib validate-with="pacemaker-3.9" crm_feature_set="3.16.1" have-quorum="1" dc-uuid="1"
epoch="1" num_updates="0" admin_epoch="0"><configuration>
<crm_config><cluster_property_set id="o">
  <nvpair id="f" name="stonith-enabled" value="false"/>
</cluster_property_set></crm_config>
<nodes><node id="1" uname="n1"/><node id="2" uname="n2"/></nodes>
<resources>
  <primitive id="a" class="lsb" type="a"/>
  <group id="g"><primitive id="g1" class="lsb" type="g1"/><primitive id="g2" class="lsb" type="g2"/></group>
  <clone id="c"><primitive id="c1" class="lsb" type="c1"/></clone>
</resources>
<constraints>
  <rsc_order id="order" first="c" then="g"/>
  <rsc_location id="prefer" rsc="g" node="n2" score="50"/>
  <rsc_location id="by-attribute" rsc="a"><rule id="r" score-attribute="weight">
    <expression id="e" attribute="#uname" operation="eq" value="n1"/>
  </rule></rsc_location>
</constraints></configuration>
<status>
  <node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member"/>
  <node_state id="2" uname="n2" in_ccm="true" crmd="online" join="member" expected="member"/>
</status></cib>`

func TestTry_ReportsAMistakeNextToASupersededDecision(t *testing.T) {
	path, err := find()
	if err != nil {
		t.Skip("crm_simulate is not installed: there is nothing to compare with")
	}
	doc, err := cibxml.Parse(supersededCluster)
	if err != nil {
		t.Fatal(err)
	}
	j := NewJudge(t.Context(), path, t.TempDir())
	o, err := j.Try(t.Context(), Input{Doc: doc})
	if err != nil || o.Refused || o.PeerCrashed || !j.Newer && !o.Superseded {
		t.Fatalf("without a mistake: %v, refused %v, superseded %v\n%s", err, o.Refused, o.Superseded, o.Text)
	}
	for name, mistake := range map[string]mistaken{
		"a group starts in reverse": func(e *cibxml.Element) {
			if e.IsTag("group") {
				slices.Reverse(e.Children)
			}
		},
		"an order is optional": func(e *cibxml.Element) {
			if e.IsTag("rsc_order") {
				e.Set("first-action", "stop")
				e.Set("kind", "Optional")
			}
		},
		"a preference has the wrong sign": func(e *cibxml.Element) {
			if e.Get("score") == "50" {
				e.Set("score", "-50")
			}
		},
	} {
		j.Ours = mistake
		o, err := j.Try(t.Context(), Input{Doc: doc})
		if err != nil || !o.has("dot") || Explained(o) != nil {
			t.Errorf("%s: the mistake is not reported: %v, differs in %v", name, err, o.Parts)
		}
	}
}
