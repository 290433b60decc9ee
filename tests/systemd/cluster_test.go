// Package systemd tests the packages, the units and the Ansible role on lab nodes that run the real systemd.
package systemd

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/tests/lab"
	"github.com/holdfast-ha/holdfast/tests/lab/holdfast"
	"github.com/holdfast-ha/holdfast/tests/lab/room"
)

// isLongRun selects the tests of `make systemd`.
var isLongRun = os.Getenv("HOLDFAST_SYSTEMD") != ""

// The rolling upgrade begins with the deb of this commit.
const (
	baseline        = "0de2ac97"
	baselineDir     = "bin/lab/packages-" + baseline
	baselineVersion = "0.0.1"
)

func TestMain(m *testing.M) { holdfast.MainWithPackages(m.Run, buildBaseline) }

// buildBaseline runs `make packages` in a clone of the baseline, unless that has been done.
func buildBaseline() error {
	root, err := room.Root()
	if err != nil || !isLongRun {
		return err
	}
	const script = `[ ! -e "$1/$3" ] || exit 0
clone=$(mktemp -d)
trap 'rm -rf "$clone"' EXIT
git clone -q --no-checkout "$1" "$clone"
cd "$clone"
git checkout -q "$2"
mkdir .tools
cp "$1/.tools/nfpm" .tools/
make -s packages VERSION="$4" ARCHS="$(go env GOARCH)" FORMATS=deb
(cd dist && apt-ftparchive packages . >Packages)
mv dist "$1/$3"`
	out, err := exec.Command("sh", "-ec", script, "sh", root, baseline, baselineDir, baselineVersion).CombinedOutput()
	if err != nil {
		return fmt.Errorf("cannot build the packages of %s: %w\n%s", baseline, err, out)
	}
	return nil
}

// prepareHost leaves apt only the repositories that a test adds, and installs a service that knows nothing of clusters.
const prepareHost = `rm -rf /etc/apt/sources.list /etc/apt/sources.list.d/* /var/lib/apt/lists/*
printf '[Service]\nExecStart=/usr/sbin/holdfast-hello\n' >/etc/systemd/system/web.service
`

// clusterFile has that service behind an address. The token allows for a busy machine.
const clusterFile = `[cluster]
name = "shop"

[totem]
token = 10000
{% for host in groups.holdfast %}

[[node]]
name = "{{ host }}"
id = {{ loop.index }}
links = ["{{ hostvars[host].address }}"]
{% endfor %}

[properties]
dc-deadtime = "120s"

[resource_defaults]
resource-stickiness = {{ stickiness | default(100) }}

[[stonith]]
id = "power"
agent = "fence_lab"
params = { pcmk_host_list = "{{ groups.holdfast | join(' ') }}" }

[[resource]]
id = "vip"
agent = "ocf:holdfast:vip"
group = "shop"
params = { ip = "{{ service_address }}/24" }

[[resource]]
id = "web"
agent = "systemd:web"
group = "shop"
op.start = { timeout = "100s" }
op.stop = { timeout = "100s" }
op.monitor = { interval = "10s", timeout = "100s" }
`

// cluster is three hosts. n1 is also Ansible's control node.
type cluster struct {
	*testing.T
	*lab.Cluster
	client *client
}

// bootHosts boots hosts that have Debian's Pacemaker installed, and Holdfast only in a repository.
func bootHosts(t *testing.T) *cluster {
	t.Helper()
	if why := holdfast.PackagesMissing(); why != "" {
		t.Skip(why)
	}
	if _, err := os.Stat("/usr/bin/ansible-playbook"); err != nil {
		t.Skip("ansible-core is not installed")
	}
	root, err := room.Root()
	if err != nil {
		t.Fatal(err)
	}
	software := (&lab.Layer{}).Link("/usr/local/sbin/ssh", "/usr/sbin/fence_lab").
		File("/srv/ansible", filepath.Join(root, "conf/ansible")).Text("/srv/cluster.toml", clusterFile, 0o644)
	if isLongRun {
		software.File("/srv/baseline", filepath.Join(root, baselineDir))
	}
	if err := holdfast.AddRepository(software); err != nil {
		t.Fatal(err)
	}
	x := &cluster{T: t, Cluster: lab.Start(t, lab.Options{Nodes: 3, Systemd: true, Software: software})}
	x.must(holdfast.BootHosts(t.Context(), x.Cluster, prepareHost))
	inventory := "[holdfast]\n"
	for _, n := range x.Nodes() {
		inventory += fmt.Sprintf("%s address=%s\n", n.Name, n.Addr(0))
	}
	inventory += fmt.Sprintf(`[holdfast:vars]
ansible_python_interpreter=/usr/bin/python3
ansible_pipelining=true
ansible_become=false
ansible_ssh_transfer_method=piped
holdfast_cluster_file=/srv/cluster.toml
holdfast_repository=file:%s
holdfast_repository_trusted=true
service_address=%s
`, holdfast.Repository, x.Net.Float(0))
	x.must(x.Node("n1").WriteFile("/srv/inventory", []byte(inventory), 0o644))
	return x
}

// step runs a subtest, and ends the test if it fails: the next one needs the cluster that this one leaves.
func (x *cluster) step(name string, run func(*cluster)) {
	if !x.T.Run(name, func(t *testing.T) {
		sub := &cluster{T: t, Cluster: x.Cluster, client: x.client}
		run(sub)
		for _, e := range x.Power.Events() {
			if e.Verb == "off" || e.Verb == "reboot" {
				t.Errorf("%s has fenced %s", e.By, e.Target)
			}
		}
	}) {
		x.FailNow()
	}
}

func (x *cluster) must(err error) {
	x.Helper()
	if err != nil {
		x.Fatal(err)
	}
}

// scriptTimeout ends a script that hangs, so that the test shows its output and the journals.
const scriptTimeout = "5m"

// sh runs a script that has to succeed, and returns its output.
func (x *cluster) sh(node, script string) string {
	x.Helper()
	out, err := x.Node(node).Exec(x.Context(), "timeout", scriptTimeout, "sh", "-ec", script)
	x.must(err)
	return strings.TrimSpace(out)
}

// want runs a script, and checks its exit status and a part of its output.
func (x *cluster) want(node, script string, status int, text string) {
	x.Helper()
	r, err := x.Node(node).Run(x.Context(), "timeout", scriptTimeout, "sh", "-c", script)
	x.must(err)
	if r.Code != status || !strings.Contains(r.Stdout+r.Stderr, text) {
		x.Fatalf("%s# %s\nexit status %d, want %d and %q\n%s%s", node, script, r.Code, status, text, r.Stdout, r.Stderr)
	}
}

func (x *cluster) until(what string, holds func(context.Context) (bool, error)) {
	x.Helper()
	x.must(holdfast.Poll(x.Context(), what, 3*time.Minute, func(ctx context.Context) (bool, error) {
		ok, err := holds(ctx)
		if !ok {
			time.Sleep(100 * time.Millisecond) // each poll starts processes
		}
		return ok, err
	}))
}

// untilSucceeds polls with a script.
func (x *cluster) untilSucceeds(node, script string) {
	x.Helper()
	x.until(script, func(ctx context.Context) (bool, error) {
		_, err := x.Node(node).Exec(ctx, "sh", "-ec", script)
		return err == nil, err
	})
}

var changedTasks = regexp.MustCompile(`changed=[1-9]`)

// play runs a playbook of conf/ansible, and reports whether it has changed anything.
func (x *cluster) play(playbook string, options ...string) (changed bool) {
	x.Helper()
	out := x.sh("n1", "ansible-playbook -i /srv/inventory /srv/ansible/"+playbook+" "+strings.Join(options, " "))
	_, recap, _ := strings.Cut(out, "PLAY RECAP")
	x.Logf("%s %s%s", playbook, options, recap)
	return changedTasks.MatchString(recap)
}

// waitHealthy waits until every node is online and the service answers, and returns the node that runs it. No action
// may have failed.
func (x *cluster) waitHealthy() (serving string) {
	x.Helper()
	var status struct {
		Cluster struct {
			Nodes    []struct{ Online bool }
			Failures []json.RawMessage
		}
	}
	x.until("the cluster is healthy", func(ctx context.Context) (bool, error) {
		out, err := x.Node("n1").Exec(ctx, "hcs", "--json", "status")
		if err == nil {
			err = json.Unmarshal([]byte(out), &status)
		}
		for _, n := range status.Cluster.Nodes {
			if !n.Online {
				return false, fmt.Errorf("a node is offline: %s", out)
			}
		}
		if err == nil {
			serving, err = request(ctx, x.Net.Float(0))
		}
		return err == nil, err
	})
	if len(status.Cluster.Failures) > 0 {
		x.Fatalf("failed actions: %s", status.Cluster.Failures)
	}
	return serving
}
