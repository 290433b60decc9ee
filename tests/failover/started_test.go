package failover

import (
	"context"
	"fmt"
	"strings"
	"syscall"
	"testing"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/tests/lab"
	"github.com/holdfast-ha/holdfast/tests/lab/holdfast"
	"github.com/holdfast-ha/holdfast/tests/lab/trial"
)

// configure writes the resources beside the fence device.
func (w *world) configure(xml string) {
	w.T.Helper()
	_, err := holdfast.CIB(w.Ctx, w.Node("n1"), api.CIBRequest{Op: "replace", Section: "resources", Input: "<resources>" + w.PowerXML() + xml + "</resources>"})
	w.Must(err)
}

// addresses are the service addresses 10.77.0.20x and 10.78.0.x of every node, as "n1 10.77.0.200/24".
func (w *world) addresses(ctx context.Context) (string, error) {
	var out []string
	for _, n := range w.Nodes() {
		text, err := n.Exec(ctx, "ip", "-4", "-o", "addr", "show")
		if err != nil {
			return "", err
		}
		for line := range strings.Lines(text) {
			if f := strings.Fields(line); len(f) > 3 && (strings.HasPrefix(f[3], "10.77.0.20") || strings.HasPrefix(f[3], "10.78.")) {
				out = append(out, n.Name+" "+f[3])
			}
		}
	}
	return strings.Join(out, ", "), nil
}

// has waits until exactly these service addresses are there, "" for none, and returns the node of the last.
func (w *world) has(what, want string) *lab.Node {
	w.T.Helper()
	var node string
	w.Until(what, func(ctx context.Context) (bool, error) {
		got, err := w.addresses(ctx)
		if err != nil {
			return false, err
		}
		at, address, _ := strings.Cut(got, " ")
		node = at
		return address == want, fmt.Errorf("there are: %s", got)
	})
	if want == "" {
		return nil
	}
	return w.Node(node)
}

// unfenced proves that nobody was shot.
func (w *world) unfenced() {
	w.T.Helper()
	for _, e := range w.Power.Events() {
		if e.Verb != "status" && e.Verb != "list" && e.Verb != "ping" {
			w.T.Errorf("%s of %s by %s", e.Verb, e.Target, e.By)
		}
	}
}

func address(id, ip, more string) string {
	return fmt.Sprintf(`<primitive id="%[1]s" class="ocf" provider="holdfast" type="vip"><instance_attributes id="%[1]s-p"><nvpair id="%[1]s-ip" name="ip" value="%[2]s"/>%[3]s</instance_attributes></primitive>`, id, ip, more)
}

// The address of a resource is changed, also while its crmd is away, and the resource is deleted: no address stays behind, and
// nobody is fenced for a stop without parameters.
func TestStarted_NoAddressStaysBehind(t *testing.T) {
	w := &world{trial.Start(t, holdfast.Options{Options: lab.Options{Nodes: 3}})}
	w.configure(address("vip", "10.77.0.200/24", ""))
	w.has("the address is up", "10.77.0.200/24")
	w.configure(address("vip", "10.77.0.201/24", ""))
	at := w.has("the changed address has taken the place of the old one", "10.77.0.201/24")
	_, err := at.Signal("crmd", syscall.SIGKILL)
	w.Must(err)
	w.configure(address("vip", "10.77.0.202/24", ""))
	w.has("the address changed while crmd was away has taken the place of the old one", "10.77.0.202/24")
	w.Idle()
	w.configure("")
	w.has("the address of the deleted resource is gone", "")
	w.Idle()
	w.unfenced()
}

// An agent answers whatever it is asked that its configuration is wrong. And an interface comes late.
func TestRefused_BlocksOrIsTriedAgainAndFencesNobody(t *testing.T) {
	w := &world{trial.Start(t, holdfast.Options{Options: lab.Options{Nodes: 3}})}
	for _, n := range w.Nodes() {
		w.Must(n.WriteFile("/usr/lib/ocf/resource.d/lab/stubborn", []byte("#!/bin/sh\necho 'ocf-exit-reason:the parameter x is wrong' >&2\nexit 6\n"), 0o755))
	}
	w.configure(`<primitive id="wrong" class="ocf" provider="lab" type="stubborn"/>` + address("late", "10.78.0.1/24", `<nvpair id="late-nic" name="nic" value="late0"/>`))
	w.Until("the wrong resource is blocked, and status says why", func(ctx context.Context) (bool, error) {
		out, err := w.Node("n2").Exec(ctx, "crm_mon", "-1")
		return strings.Contains(out, "(blocked)") && strings.Contains(out, "the parameter x is wrong"), fmt.Errorf("%v: %s", err, out)
	})
	w.Idle()
	_, err := w.Node("n3").Exec(w.Ctx, "sh", "-c", "ip link add late0 type veth peer name late1 && ip link set late1 up && ip link set late0 up")
	w.Must(err)
	if at := w.has("the address is up once its interface is there", "10.78.0.1/24"); at.Name != "n3" {
		t.Errorf("it is on %s", at.Name)
	}
	w.configure("")
	w.Until("the deleted resources have left nothing", func(ctx context.Context) (bool, error) {
		out, err := w.Node("n2").Exec(ctx, "crm_mon", "-1")
		return err == nil && !strings.Contains(out, "wrong") && !strings.Contains(out, "late"), fmt.Errorf("%v: %s", err, out)
	})
	w.unfenced()
}

// "crm resource trace" sets a parameter for one operation of a running resource.
func TestStarted_StopGetsItsOwnParameters(t *testing.T) {
	const agent = `#!/bin/sh
case $1 in
start) touch /run/traced ;;
stop) echo "$OCF_RESKEY_mode,$OCF_RESKEY_trace_ra" >/run/stopped-with; rm -f /run/traced ;;
monitor) [ -e /run/traced ] || exit 7 ;;
*) exit 3 ;;
esac
`
	w := start(t, 2, 0)
	for _, n := range w.Nodes() {
		w.Must(n.WriteFile("/usr/lib/ocf/resource.d/lab/traced", []byte(agent), 0o755))
	}
	const primitive = `<primitive id="r" class="ocf" provider="lab" type="traced">
<instance_attributes id="r-p"><nvpair id="r-mode" name="mode" value="%s"/></instance_attributes>
<operations><op id="r-stop" name="stop" interval="0">%s</op></operations></primitive>`
	w.configure(fmt.Sprintf(primitive, "old", ""))
	owner := w.WaitRunning("r")
	w.configure(fmt.Sprintf(primitive, "new",
		`<instance_attributes id="r-stop-p"><nvpair id="r-trace" name="trace_ra" value="1"/></instance_attributes>`))
	w.awaitOutput(owner, "cat /run/stopped-with", "old,1")
}
