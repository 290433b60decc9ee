package observe

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/tests/lab"
	"github.com/holdfast-ha/holdfast/tests/lab/fabric"
	"github.com/holdfast-ha/holdfast/tests/lab/holdfast"
)

// install gives a node what the cluster of the test needs.
const install = `mkdir -p /usr/lib/ocf/resource.d/site /opt/site /etc/systemd/system/multi-user.target.wants
printf '#!/bin/sh\nexec sleep infinity\n' > /opt/site/server
printf '#!/bin/sh\n' > /opt/site/alert
cat > /usr/lib/ocf/resource.d/site/nginx <<'END'
#!/bin/sh
case $1 in
start) touch /run/site.state;;
stop) rm -f /run/site.state;;
monitor) [ -e /run/site.state ] || exit 7;;
validate-all) [ -e /opt/site/alert ] || { echo "ocf-exit-reason:libsite is missing" >&2; exit 5; };;
meta-data) echo '<resource-agent name="nginx"><version>1.0</version><parameters/><actions/></resource-agent>';;
esac
END
chmod +x /opt/site/* /usr/lib/ocf/resource.d/site/nginx`

func (w *world) sh(n *lab.Node, script string) string {
	w.t.Helper()
	out, err := n.Exec(w.ctx, "sh", "-ec", script)
	w.must(err)
	return out
}

// says waits until the output of a command has all of these words.
func (w *world) says(n *lab.Node, command string, want ...string) {
	w.t.Helper()
	w.until(command+" says "+strings.Join(want, ", "), func(ctx contextT) (bool, error) {
		out, _ := n.Exec(ctx, "sh", "-c", command+" 2>&1; echo exit $?")
		lacks := slices.ContainsFunc(want, func(x string) bool { return !strings.Contains(out, x) })
		return !lacks, fmt.Errorf("it says:\n%s", out)
	})
}

// moveGroupToFirstNode retries, because hcs refuses the move until n1's copy of the status allows it.
func (w *world) moveGroupToFirstNode() {
	w.t.Helper()
	n1 := w.Node("n1")
	w.until("the group runs on n1", func(ctx contextT) (bool, error) {
		if at := w.running(ctx); at["web"] == "n1" && at["app"] == "n1" {
			return true, nil
		}
		_, err := n1.Exec(ctx, "hcs", "resource", "move", "g", "n1", "--wait")
		return false, err
	})
	w.sh(n1, "hcs resource clear g")
	w.Idle()
}

func TestDoctor_FindsPlantedFaultsAndExplainSaysWhatHappened(t *testing.T) {
	w := start(t, holdfast.Options{Options: lab.Options{Nodes: 3, Links: 2},
		Sections: "[detector.\"failover.at-risk\"]\nfor = \"0s\"\n"})
	n1, n2, n3 := w.Node("n1"), w.Node("n2"), w.Node("n3")
	for _, n := range w.Nodes() {
		w.sh(n, install)
	}
	w.sh(n1, `hcs stonith create power fence_lab pcmk_host_list="n1 n2 n3"
hcs resource defaults resource-stickiness=100
hcs resource create web ocf:site:nginx op monitor interval=10s --group g --disabled
hcs resource create app ocf:holdfast:script command=/opt/site/server settle=0 op monitor interval=10s --group g
hcs constraint location g prefers n1=10
hcs alert create id=mail path=/opt/site/alert
hcs resource enable web --wait`)
	w.says(n2, "hcs doctor", "If node n1 fails: quorum holds", "fences n1 with power", "web goes to", "No findings.",
		"exit 0")

	// A plan shows what it would add, also what only another node can know.
	w.sh(n1, `hcs config export | sed 's/"n1 n2 n3"/"n1 n2"/; s|/opt/site/server|/opt/site/v2|' >/tmp/next.toml
cp /opt/site/server /opt/site/v2`)
	w.says(n1, "hcs plan /tmp/next.toml", "What hcs doctor would find in addition",
		"[unfenceable] the loss of n3", "[missing-program] app could not start on n2", "exit 0")

	// A second copy is a critical incident, and a move that nobody has asked for is not "asked".
	w.sh(n3, "touch /run/site.state")
	w.says(n2, "hcs doctor", "[stray-copy] web runs on n1, but is also active on n3", "exit 1")
	w.sh(n3, "hcs resource refresh web")
	w.says(n1, "hcs incidents --kind multiple-active", "web was found active on 2 nodes at once: n1 and n3",
		"recovered")
	w.sh(n1, `hcs resource create ping ocf:pacemaker:ping host_list=10.77.0.1 --disabled
hcs constraint location g rule score=-INFINITY pingd eq 0 --wait`)
	w.moveGroupToFirstNode()
	w.sh(n1, "attrd_updater -n pingd -U 0")
	w.says(n1, "hcs explain web", "connectivity (certain): pingd of n1 changed from unset to 0", "the resource ping")
	w.until("the group has left n1", func(ctx contextT) (bool, error) {
		at := w.running(ctx)
		return at["app"] != "" && at["app"] != "n1", fmt.Errorf("running: %v", at)
	})
	w.sh(n1, "attrd_updater -n pingd -D")
	w.moveGroupToFirstNode()

	w.sh(n1, `hcs stonith update power pcmk_host_list="n1 n2"
ln -s /nowhere /etc/systemd/system/multi-user.target.wants/nginx.service`)
	w.sh(n2, "rm /opt/site/server /opt/site/alert")
	w.sh(n3, "rm /usr/lib/ocf/resource.d/site/nginx")
	w.must(w.Net.Impair(n1.ID, n2.ID, 1, fabric.Impairment{Loss: 1, OnlyTCP: true}))
	want := []string{"unfenceable n3", "enabled-at-boot n1", "missing-program n2", "missing-alert n2",
		"missing-software n2", "missing-agent n3", "closed-port n2", "no-target n1"}
	w.until("hcs doctor finds every fault", func(ctx contextT) (bool, error) {
		out, _ := n2.Exec(ctx, "sh", "-c", "hcs doctor --json 2>/dev/null; true")
		var r api.Readiness
		if err := json.Unmarshal([]byte(out), &r); err != nil {
			return false, err
		}
		missed := slices.DeleteFunc(slices.Clone(want), func(x string) bool {
			return slices.ContainsFunc(r.Findings, func(f api.Finding) bool { return f.Check+" "+f.Subject == x })
		})
		return len(missed) == 0, fmt.Errorf("missed %q; found %+v; unchecked %q", missed, r.Findings, r.Unchecked)
	})
	w.must(w.Net.Heal())

	// The cluster says so by itself, before n3 is lost.
	const risk = "the loss of n3 would not be recovered"
	w.says(n2, "hcs status", risk)
	w.says(n2, "hcs simulate n3 --check", "it is not fenced: no fence device is configured for n3", "exit 1")
	w.says(n2, "hcs alarms", "failover.at-risk", risk)
	dc := w.Idle()
	w.says(dc, "curl -s --unix-socket /run/holdfast/crmd.sock http://crmd/metrics",
		`holdfast_failover_ready{kind="node",subject="n3"} 0`)
	w.sh(n1, `hcs stonith update power pcmk_host_list="n1 n2 n3"`)
	w.says(n2, "hcs alarms | grep -c unfenceable", "exit 1")

	// A fence that a person has ordered has their name, and is no network failure.
	w.sh(n1, "hcs stonith fence n3 --off --yes")
	w.says(n2, "hcs explain n3", "asked (certain)", "(user ", " on n1)")
	for _, n := range []*lab.Node{n1, n2} {
		w.says(n, "curl -s --unix-socket /run/holdfast/crmd.sock http://crmd/metrics",
			`holdfast_service_up{resource="web"} 1`, `holdfast_availability{state="available"} 1`)
	}
	if alarms := w.sh(n1, "hcs alarms"); strings.Contains(alarms, "n3 was lost after") {
		t.Errorf("the fence has raised an alarm:\n%s", alarms)
	}
}
