package failover

import (
	"context"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/tests/lab"
	"github.com/holdfast-ha/holdfast/tests/lab/holdfast"
	"github.com/holdfast-ha/holdfast/tests/lab/trial"
)

// typos are resources of the distribution's agents, each with one wrong parameter. Some of these agents refuse a stop as well.
var typos = map[string]string{
	"IPaddr2":    "ip=10.77.0.240 arp_count=5o",
	"Filesystem": "device=/srv directory=/mnt/typo fstype=nnoe",
	"Squid":      "squid_exe=/usr/sbin/squdi squid_conf=/etc/squid/squid.conf squid_port=3128 squid_pidfile=/run/squid.pid",
	"MailTo":     "emial=root",
	"pgsql":      "pgdata=/var/lib/pgslq",
	"apache":     "configfile=/etc/apahce2/apache2.conf",
	"exportfs":   "clientspec=10.0.0.0/24 fsid=1 directory=/srv/typo",
}

// tool is an agent that needs a file for start and stop, but not for a probe.
const tool = `#!/bin/sh
case $1 in
monitor) [ -e "/run/$OCF_RESOURCE_INSTANCE" ] || exit 7; exit 0;;
esac
[ -e /etc/tool ] || { echo 'ocf-exit-reason:/etc/tool is missing' >&2; exit 5; }
case $1 in
start) touch "/run/$OCF_RESOURCE_INSTANCE";;
stop) rm -f "/run/$OCF_RESOURCE_INSTANCE";;
esac
`

func TestTypos_FenceNobody(t *testing.T) {
	if _, err := os.Stat("/usr/lib/ocf/resource.d/heartbeat/IPaddr2"); err != nil {
		t.Skip("needs the package resource-agents")
	}
	w := &world{trial.Start(t, holdfast.Options{Options: lab.Options{Nodes: 2}})}
	for _, n := range w.Nodes() {
		w.Must(n.WriteFile("/usr/lib/ocf/resource.d/lab/tool", []byte(tool), 0o755))
	}
	w.Must(w.Node("n2").WriteFile("/etc/tool", nil, 0o644))
	typos := maps.Clone(typos)
	if _, err := exec.LookPath("fuser"); err != nil {
		delete(typos, "Filesystem") // whose probe says that it is not installed, which is no failure
	}
	xml, want := "", map[string]string{}
	for _, id := range []string{"tool1", "tool2", "tool3"} { // some of them are tried on n1 first
		xml += `<primitive id="` + id + `" class="ocf" provider="lab" type="tool"/>`
		want[id] = "n2"
	}
	for agent, params := range typos {
		xml += fmt.Sprintf(`<primitive id="%[1]s" class="ocf" provider="heartbeat" type="%[1]s"><instance_attributes id="%[1]s-p">`, agent)
		for _, p := range strings.Fields(params) {
			name, value, _ := strings.Cut(p, "=")
			xml += fmt.Sprintf(`<nvpair id="%s-%s" name="%[2]s" value="%s"/>`, agent, name, value)
		}
		xml += `</instance_attributes></primitive>`
	}
	w.configure(xml)
	// The agents are slow shell scripts on a loaded machine.
	said := ""
	err := holdfast.Poll(w.Ctx, "every wrong resource has said so, and the right ones run where their file is", 4*trial.Limit, func(ctx context.Context) (bool, error) {
		out, err := w.Node("n2").Exec(ctx, "crm_mon", "-1")
		if err != nil {
			return false, err
		}
		said = out
		_, failed, _ := strings.Cut(out, "Failed Resource Actions:")
		for agent := range typos {
			if !strings.Contains(failed, "* "+agent+" ") {
				return false, fmt.Errorf("nothing is said of %s: %s", agent, out)
			}
		}
		at := w.Running(ctx)
		return maps.Equal(at, want), fmt.Errorf("running: %v", at)
	})
	if err != nil {
		t.Fatalf("%v\n%s", err, said)
	}
	w.Idle()
	w.configure("")
	w.Until("the deleted resources have left nothing", func(ctx context.Context) (bool, error) {
		out, err := w.Node("n2").Exec(ctx, "crm_mon", "-1")
		return err == nil && !strings.Contains(out, "ocf:"), fmt.Errorf("%v: %s", err, out)
	})
	w.unfenced()
}

// leakyAgent starts a helper before it checks its parameter. Its monitor does not see the helper.
const leakyAgent = `#!/bin/sh
case $1 in
start) echo started >>/run/helpers; [ "$OCF_RESKEY_mode" = right ] && touch /run/leaky ;;
stop) [ "$OCF_RESKEY_mode" = right ] && rm -f /run/helpers /run/leaky ;;
monitor) [ -e /run/leaky ] || exit 7 ;;
*) exit 3 ;;
esac
`

func TestTypos_CorrectionStopsWhatTheFailedStartHasLeft(t *testing.T) {
	w := start(t, 2, 0)
	for _, n := range w.Nodes() {
		w.Must(n.WriteFile("/usr/lib/ocf/resource.d/lab/leaky", []byte(leakyAgent), 0o755))
	}
	n1 := w.Node("n1")
	w.configure(`<primitive id="leaky" class="ocf" provider="lab" type="leaky"/>`)
	for _, mode := range []string{"wrong", "right"} {
		w.awaitOutput(n1, "crm_mon -1", "(blocked)")
		w.Idle()
		w.runShell(n1, "crm_resource -r leaky -p mode -v "+mode)
	}
	w.WaitRunning("leaky")
	w.Idle()
	helpers := ""
	for _, n := range w.Nodes() {
		helpers += w.runShell(n, "cat /run/helpers 2>/dev/null || true")
	}
	if strings.Count(helpers, "started") != 1 {
		t.Errorf("the helpers are %q, want one", helpers)
	}
	if status := w.runShell(n1, "crm_mon -1"); strings.Contains(status, "Failed") {
		t.Errorf("a failure is left:\n%s", status)
	}
	w.unfenced()
}
