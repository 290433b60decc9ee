package edit

import (
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/clusterfile/build"
	"github.com/holdfast-ha/holdfast/sched/isotime"
	"github.com/holdfast-ha/holdfast/sched/pairs"
	"github.com/holdfast-ha/holdfast/sched/rule"
)

var now = time.Date(2026, 11, 21, 20, 30, 0, 0, time.UTC)

// effect is what the scheduler makes of the sets of an element.
func effect(t *testing.T, e *cibxml.Element, tag string) pairs.Table {
	t.Helper()
	c := &rule.Context{World: &rule.World{Now: isotime.FromUnix(now.Unix(), now.Location()), Lib: rule.NewLibrary(e)}}
	return c.Blocks(nil, e, tag, map[string]string{"cluster_property_set": "cib-bootstrap-options"}[tag], rule.Keep)
}

func parse(t *testing.T, text string) *cibxml.Element {
	t.Helper()
	e, err := cibxml.Parse(text)
	if err != nil {
		t.Fatal(err)
	}
	return e
}

const (
	one = `<SET id="one"><nvpair id="one-x" name="x" value="1"/></SET>`
	two = `<SET id="two"><nvpair id="two-x" name="x" value="2"/></SET>`
)

func TestSetPairs_ChangeTheValueInEffect(t *testing.T) {
	for name, c := range map[string]struct{ tag, sets string }{
		"the later set counts":               {"meta_attributes", one + two},
		"the higher score counts":            {"meta_attributes", strings.Replace(one, "id", `score="5" id`, 1) + two},
		"a low score does not count":         {"instance_attributes", one + strings.Replace(two, "id", `score="-5" id`, 1)},
		"the cluster's own properties count": {"cluster_property_set", strings.Replace(one, "one", "cib-bootstrap-options", 1) + two},
		"only one of the sets has the name":  {"meta_attributes", one + `<SET id="three"><nvpair id="y" name="y" value="3"/></SET>`},
		"none has it":                        {"utilization", `<SET id="three"><nvpair id="y" name="y" value="3"/></SET>`},
		"there is no set":                    {"meta_attributes", ""},
		"a rule that does not hold":          {"meta_attributes", one + strings.Replace(two, ">", `><rule id="r" boolean-op="and"><date_expression id="d" operation="lt" end="2020-01-01"/></rule>`, 1)},
	} {
		t.Run(name, func(t *testing.T) {
			e := parse(t, "<e>"+strings.ReplaceAll(c.sets, "SET", c.tag)+"</e>")
			set := SetPairs(e, c.tag, "new", []build.Pair{{Name: "x", Value: "9"}})
			if got := effect(t, set, c.tag).Get("x"); got != "9" {
				t.Errorf("x=9 was set, in effect is %q:\n%s", got, set)
			}
			if v, _ := cib.Value(set, c.tag, "x"); v != "9" {
				t.Errorf("Value is %q", v)
			}
			if err := Overruled(e, set, now); err != nil {
				t.Error(err)
			}
			gone := SetPairs(set, c.tag, "new", []build.Pair{{Name: "x"}})
			if v, there := effect(t, gone, c.tag).Lookup("x"); there {
				t.Errorf("x was removed, in effect is %q:\n%s", v, gone)
			}
		})
	}
}

func TestSetPairs_MakesFreeIDs(t *testing.T) {
	e := parse(t, `<e><meta_attributes id="new"><rule id="r" boolean-op="and"/><nvpair id="new-1-a" name="x" value="1"/></meta_attributes></e>`)
	e = SetPairs(e, "meta_attributes", "new", []build.Pair{{Name: "a", Value: "1"}, {Name: "größe", Value: "2"}, {Name: "grüße", Value: "3"}})
	seen := map[string]bool{}
	e.Walk(func(x *cibxml.Element) bool {
		if seen[x.ID()] {
			t.Errorf("%s is there twice:\n%s", x.ID(), e)
		}
		seen[x.ID()] = true
		return true
	})
	if len(Pairs(e, "meta_attributes")) != 3 {
		t.Errorf("not all pairs are there:\n%s", e)
	}
}

func TestOverruled_NamesTheSetThatDecides(t *testing.T) {
	const holds = `<rule id="r" boolean-op="and"><date_expression id="d" operation="gt" start="2020-01-01"/></rule>`
	conf := parse(t, `<configuration><rsc_defaults><meta_attributes id="one"><nvpair id="a" name="x" value="1"/></meta_attributes>
		<meta_attributes id="always" score="10">`+holds+`<nvpair id="b" name="x" value="2"/></meta_attributes></rsc_defaults></configuration>`)
	for value, said := range map[string]string{"9": "always overrides x", "": "always overrides x"} {
		err := Overruled(conf, SetDefaults(conf, "rsc_defaults", []build.Pair{{Name: "x", Value: value}}), now)
		if err == nil || !strings.Contains(err.Error(), said) {
			t.Errorf("x=%s: %v", value, err)
		}
	}
	if err := Overruled(conf, SetDefaults(conf, "rsc_defaults", []build.Pair{{Name: "y", Value: "9"}}), now); err != nil {
		t.Errorf("another name: %v", err)
	}
}
