package failover

import (
	"strings"
	"testing"
)

// heldAgent is promotable. Its monitor does not answer while /run/hold exists.
const heldAgent = `#!/bin/sh
case $1 in
meta-data) echo '<resource-agent name="held"><version>1.1</version><parameters/><actions/></resource-agent>' ;;
start|demote) echo replica >/run/role ;;
promote) echo primary >/run/role ;;
stop) rm -f /run/role ;;
monitor)
	while [ -e /run/hold ]; do echo held >/run/held; sleep 0.1; done
	[ -e /run/role ] || exit 7
	if grep -q primary /run/role; then exit 8; fi ;;
esac
`

// After a refresh, the status does not show the primary until its probe has answered.
func TestRefresh_SlowProbeOfThePrimaryDelaysAPromotion(t *testing.T) {
	w := start(t, 2, 1)
	primary, replica := w.Node("n1"), w.Node("n2")
	for _, n := range w.Nodes() {
		w.Must(n.WriteFile("/usr/lib/ocf/resource.d/lab/held", []byte(heldAgent), 0o755))
	}
	w.sh(primary, "crm_attribute -N n1 -n master-db -v 10 && crm_attribute -N n2 -n master-db -v 5")
	w.sh(primary, `cibadmin --create -o resources -X '<clone id="db-clone">
		<meta_attributes id="db-meta"><nvpair id="db-promotable" name="promotable" value="true"/></meta_attributes>
		<primitive id="db" class="ocf" provider="lab" type="held">
		<operations><op id="db-probe" name="monitor" interval="0" timeout="5min"/></operations></primitive></clone>'`)
	w.prints(primary, "cat /run/role", "primary")
	w.sh(primary, "hcs constraint location j1 prefers n1")
	w.prints(primary, "ls /run/lab-state", "j1")
	w.Idle()

	w.sh(primary, "touch /run/hold && crm_resource --refresh -r db -N n1")
	w.prints(primary, "cat /run/held", "held")
	w.sh(primary, "crm_attribute -N n1 -n standby -v on")
	// Other resources wait only a few seconds for such a probe. A promotion would be dispatched with the stop of j1.
	w.prints(replica, "ls /run/lab-state", "j1")
	if strings.Contains(w.sh(replica, "cat /run/role"), "primary") {
		t.Fatalf("n2 was promoted, and the role of n1 is %s", w.sh(primary, "cat /run/role"))
	}
	w.sh(primary, "rm /run/hold")
	w.prints(replica, "cat /run/role", "primary")
	w.sh(primary, "! grep -s primary /run/role")
}
