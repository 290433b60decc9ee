package failover

import (
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/tests/lab"
	"github.com/holdfast-ha/holdfast/tests/lab/holdfast"
	"github.com/holdfast-ha/holdfast/tests/lab/trial"
)

// The check begins while the holder is suspect. It must still find a host that answers for the address.
func TestPowerCut_AddressIsNotTakenFromAnotherHost(t *testing.T) {
	w := &world{trial.Start(t, holdfast.Options{Options: lab.Options{Nodes: 3}, Bare: 1})}
	n1, holder, stranger := w.Node("n1"), w.Node("n3"), w.Bare()[0]
	const address = "10.77.0.200"
	w.Resources(0, "", "")
	w.prints(n1, "hcs resource create vip ocf:holdfast:vip ip="+address+"/24 op start timeout=10s", "Created")
	w.prints(n1, "hcs constraint location vip prefers n3=100 n1=50", "Added")
	w.prints(holder, "ip -o addr", address)
	w.Idle()
	_, err := stranger.Exec(w.Ctx, "ip", "addr", "add", address+"/24", "dev", "eth0")
	w.Must(err)
	w.lose(holder)
	w.prints(n1, "hcs status", address+" is in use by")
	if out, err := n1.Exec(w.Ctx, "ip", "-o", "addr"); err != nil || strings.Contains(string(out), address) {
		t.Fatalf("n1 has taken the address: %s %v", out, err)
	}
}
