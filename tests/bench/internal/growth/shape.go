// Package growth generates large configurations and lists the commands whose cost must grow linearly with them.
package growth

import (
	"fmt"
	"strings"
)

// Shape is one way in which a configuration can be large.
type Shape struct {
	Name string
	// add writes the elements that belong to the primitives r<i> to r<i+9>.
	add func(c *sections, i int)
}

// Shapes are the kinds of configuration that are measured. Each has the primitives r0 to r<n-1> on nodes n1 to n3.
var Shapes = []Shape{
	{"plain", addPlain}, {"groups", addGroup}, {"clones", addClones}, {"locations", addLocations},
	{"chains", addChain}, {"sets", addSets}, {"tags", addTag}, {"rules", addRules},
}

// LongChain has one chain of orders and colocations through all primitives, so it does not mix with other shapes.
var LongChain = Shape{"long-chain", func(c *sections, i int) {
	c.resources.WriteString(repeat(primitive, i, i+9))
	c.constraints.WriteString(repeat(order+colocation, max(i, 1), i+9))
}}

type sections struct{ resources, constraints, tags strings.Builder }

// CIB returns a CIB with n primitives, rounded up to a multiple of 10, and an empty status section.
func (s Shape) CIB(n int) string {
	var c sections
	for i := 0; i < n; i += 10 {
		s.add(&c, i)
	}
	tags := ""
	if c.tags.Len() > 0 {
		tags = "<tags>" + c.tags.String() + "</tags>"
	}
	return `<cib validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0" have-quorum="1" dc-uuid="1">
<configuration><crm_config><cluster_property_set id="cib-bootstrap-options">
<nvpair id="no-fencing" name="stonith-enabled" value="false"/></cluster_property_set></crm_config>
<nodes><node id="1" uname="n1"/><node id="2" uname="n2"/><node id="3" uname="n3"/></nodes>
<resources>` + c.resources.String() + "</resources><constraints>" + c.constraints.String() + "</constraints>" +
		tags + "</configuration><status/></cib>\n"
}

// repeat formats a text for each number from first to last: %[1]d is the number, %[2]d its predecessor, %[3]d a node.
func repeat(format string, first, last int) string {
	var b strings.Builder
	for i := first; i <= last; i++ {
		fmt.Fprintf(&b, format+"\n", i, i-1, i%3+1)
	}
	return b.String()
}

const (
	primitive = `<primitive id="r%[1]d" class="ocf" provider="pacemaker" type="Dummy">
<instance_attributes id="r%[1]d-a"><nvpair id="r%[1]d-f" name="fake" value="v%[1]d"/></instance_attributes>
<operations><op id="r%[1]d-m" name="monitor" interval="10s" timeout="20s"/></operations></primitive>`
	location   = `<rsc_location id="l%[1]d" rsc="r%[1]d" node="n%[3]d" score="10"/>`
	order      = `<rsc_order id="order%[1]d" first="r%[2]d" then="r%[1]d"/>`
	colocation = `<rsc_colocation id="with%[1]d" rsc="r%[1]d" with-rsc="r%[2]d" score="INFINITY"/>`
	reference  = `<resource_ref id="r%[1]d"/>`
)

func addPlain(c *sections, i int) {
	c.resources.WriteString(repeat(primitive, i, i+9))
	c.constraints.WriteString(repeat(location, i, i+9))
	for k := i + 1; k < i+10; k += 2 {
		c.constraints.WriteString(repeat(order, k, k))
	}
}

func addGroup(c *sections, i int) {
	fmt.Fprintf(&c.resources, `<group id="g%d">%s</group>`, i, repeat(primitive, i, i+9))
	c.constraints.WriteString(repeat(`<rsc_location id="l%[1]d" rsc="g%[1]d" node="n%[3]d" score="10"/>`, i, i))
}

func addClones(c *sections, i int) {
	c.resources.WriteString(repeat(primitive, i, i+4))
	c.resources.WriteString(repeat(`<clone id="r%[1]d-clone">`+primitive+`</clone>`, i+5, i+9))
	c.constraints.WriteString(repeat(`<rsc_order id="o%[1]d" first="r%[2]d-clone" then="r%[1]d-clone"/>`, i+6, i+9))
}

func addLocations(c *sections, i int) {
	c.resources.WriteString(repeat(primitive, i, i+9))
	c.constraints.WriteString(repeat(`<rsc_location id="a%[1]d" rsc="r%[1]d" node="n1" score="1%[3]d"/>
<rsc_location id="b%[1]d" rsc="r%[1]d" node="n2" score="12"/>
<rsc_location id="c%[1]d" rsc="r%[1]d" node="n3" score="%[3]d"/>
<rsc_location id="cli-ban-r%[1]d-on-n3" rsc="r%[1]d" role="Started" node="n3" score="-INFINITY"/>`, i, i+9))
}

func addChain(c *sections, i int) {
	c.resources.WriteString(repeat(primitive, i, i+9))
	c.constraints.WriteString(repeat(order+colocation, i+1, i+9))
}

func addSets(c *sections, i int) {
	c.resources.WriteString(repeat(primitive, i, i+9))
	fmt.Fprintf(&c.constraints, `<rsc_order id="o%[1]d"><resource_set id="os%[1]d">%[2]s</resource_set></rsc_order>
<rsc_colocation id="c%[1]d" score="INFINITY"><resource_set id="cs%[1]d">%[2]s</resource_set></rsc_colocation>`,
		i, repeat(reference, i, i+9))
}

func addTag(c *sections, i int) {
	c.resources.WriteString(repeat(primitive, i, i+9))
	fmt.Fprintf(&c.tags, `<tag id="t%d">%s</tag>`, i, repeat(`<obj_ref id="r%[1]d"/>`, i, i+9))
	c.constraints.WriteString(repeat(`<rsc_location id="l%[1]d" rsc="t%[1]d" node="n%[3]d" score="10"/>`, i, i))
}

func addRules(c *sections, i int) {
	c.resources.WriteString(repeat(primitive, i, i+9))
	c.constraints.WriteString(repeat(`<rsc_location id="l%[1]d" rsc="r%[1]d"><rule id="l%[1]d-r" score="10">
<expression id="l%[1]d-e" attribute="#uname" operation="eq" value="n%[3]d"/></rule></rsc_location>`, i, i+9))
}
