package effective

import (
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
)

func TestRefresh_FollowsDateRulesInBothDirections(t *testing.T) {
	noon := time.Date(2030, 5, 1, 12, 0, 0, 0, time.UTC)
	for _, date := range []string{`operation="in_range" start="2030-05-01 12:00:00Z">`,
		`operation="date_spec"><date_spec id="s" hours="12"/>`} {
		doc, err := cibxml.Parse(`<configuration><crm_config><cluster_property_set id="o"><rule id-ref="r"/>
			<nvpair id="p" name="fencing-enabled" value="no"/></cluster_property_set></crm_config>
			<constraints><rsc_location id="l"><rule id="r"><date_expression id="d" ` + date + `</date_expression>
			</rule></rsc_location></constraints></configuration>`)
		if err != nil {
			t.Fatal(err)
		}
		before := New(doc, noon.Add(-30*time.Second))
		if !before.NextChange().Equal(noon) || before.Refresh(doc, noon.Add(-time.Second)) != before {
			t.Errorf("%s: the view should last until noon; its next change is %v", date, before.NextChange())
		}
		after := before.Refresh(doc, noon)
		for i, c := range []*Config{before, after, after.Refresh(doc, noon.Add(-time.Hour)), NewUndated(doc)} {
			if got := c.Options().FencingEnabled; got != (i != 1) {
				t.Errorf("%s: view %d has fencing %v", date, i, got)
			}
		}
	}
}

func TestFetch_FollowsAReferenceOutOfTheSection(t *testing.T) {
	const section = `<crm_config><cluster_property_set id="o"><nvpair id-ref="p"/></cluster_property_set></crm_config>`
	answers := map[string]string{"/cib/configuration/crm_config": section, "/cib/configuration": `<configuration>` +
		section + `<rsc_defaults><meta_attributes id="m"><nvpair id="p" name="no-quorum-policy" value="Suicide"/>
		</meta_attributes></rsc_defaults></configuration>`}
	c, err := Fetch("crm_config", time.Time{}, func(xpath string) (string, error) { return answers[xpath], nil })
	if err != nil {
		t.Fatal(err)
	}
	if got := c.Options().NoQuorum; got != QuorumFence {
		t.Errorf("the policy is %s", got)
	}
}

func TestOptions_ARuleThatRefersToItselfIsFalse(t *testing.T) {
	doc, err := cibxml.Parse(`<configuration><crm_config><cluster_property_set id="o">
		<rule id="r"><rule id-ref="r"/></rule><nvpair id="p" name="stonith-enabled" value="no"/>
		</cluster_property_set></crm_config></configuration>`)
	if err != nil {
		t.Fatal(err)
	}
	if c := NewUndated(doc); !c.Options().FencingEnabled || !c.NextChange().IsZero() {
		t.Error("the set applies")
	}
}
