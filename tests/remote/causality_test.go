package remote

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/tests/lab"
	"github.com/holdfast-ha/holdfast/tests/lab/fabric"
	"github.com/holdfast-ha/holdfast/tests/lab/trial"
)

// counterAgent reads a counter of the node before it, and publishes the next value.
const counterAgent = `#!/bin/sh
state=/run/$OCF_RESOURCE_INSTANCE
case $1 in
meta-data) echo '<resource-agent name="counter"><version>1.1</version><parameters/><actions/></resource-agent>' ;;
monitor) [ -e $state ] || exit 7 ;;
stop) rm -f $state ;;
start)
	count=$(($(crm_attribute -l reboot -n count -N $OCF_RESKEY_previous -G -q -d 0) + 1))
	crm_attribute -l reboot -n count -v $count && echo count=$count >$state ;;
esac
`

// The path between the two followers is slower than the detour through the DC, which the actions take.
func TestAgent_ReadsTheAttributesOfEarlierActions(t *testing.T) {
	t.Parallel()
	w := start(t)
	dc := w.Idle()
	followers := trial.Others(w.Nodes(), dc)
	host, other := followers[0], followers[1]
	w.run(dc, "hcs constraint location n4 prefers "+host.Name)
	w.awaitHost(dc, other)
	for _, n := range []*lab.Node{dc, host, other, w.remote} {
		w.Must(n.WriteFile("/usr/lib/ocf/resource.d/lab/counter", []byte(counterAgent), 0o755))
	}
	for link := range w.Net.Links() {
		w.Must(w.Net.Impair(other.ID, host.ID, link, fabric.Impairment{Delay: 300 * time.Millisecond}))
	}
	chain := []*lab.Node{other, host, other, w.remote, other, dc}
	var resources, constraints strings.Builder
	for i, n := range chain {
		fmt.Fprintf(&resources, `<primitive id="c%d" class="ocf" provider="lab" type="counter">
<instance_attributes id="c%[1]d-params"><nvpair id="c%[1]d-previous" name="previous" value="%s"/></instance_attributes>
</primitive>`, i, chain[max(0, i-1)].Name)
		fmt.Fprintf(&constraints, `<rsc_location id="c%d-at" rsc="c%[1]d" node="%s" score="INFINITY"/>`, i, n.Name)
		if i > 0 {
			fmt.Fprintf(&constraints, `<rsc_order id="c%d-after" then="c%[1]d" first="c%d"/>`, i, i-1)
		}
	}
	w.Modify("configuration", "<configuration><resources>"+resources.String()+"</resources><constraints>"+
		constraints.String()+"</constraints></configuration>")
	w.awaitOutput(dc, "cat /run/c5", "count=")
	w.expect(dc, "cat /run/c5", "count=6")
}
