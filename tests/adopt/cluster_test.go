// Package adopt changes running clusters from Pacemaker to Holdfast and back, while a client uses their services.
package adopt

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/tests/lab"
	"github.com/holdfast-ha/holdfast/tests/lab/holdfast"
	"github.com/holdfast-ha/holdfast/tests/lab/journal"
	"github.com/holdfast-ha/holdfast/tests/lab/pacemaker"
)

func TestMain(m *testing.M) { holdfast.MainWithPackages(m.Run) }

// prepareHost installs Holdfast beside Pacemaker, and gives Pacemaker the files that the lab has written for it.
const prepareHost = holdfast.InstallScript + `chown -R hacluster:haclient /var/lib/pacemaker
` + skipSysV

const skipSysV = "export SYSTEMCTL_SKIP_SYSV=1\n"

// startPacemaker is how the stack first starts unless a test has another way.
const startPacemaker = "systemctl enable --now corosync pacemaker"

// cib has a service behind an address, a file system, a promotable resource, a clone and a fence device. NODES and ADDRESS are filled in.
const cib = `<cib crm_feature_set="3.16.1" validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0"><configuration>
<crm_config><cluster_property_set id="options"><nvpair id="options-dc" name="dc-deadtime" value="3s"/></cluster_property_set></crm_config><nodes/>
<resources>
<primitive id="power" class="stonith" type="fence_lab"><instance_attributes id="power-i"><nvpair id="power-h" name="pcmk_host_list" value="NODES"/></instance_attributes>
 <operations><op id="power-m" name="monitor" interval="60s"/></operations></primitive>
<group id="web">
 <primitive id="vip" class="ocf" provider="heartbeat" type="IPaddr2"><instance_attributes id="vip-i"><nvpair id="vip-ip" name="ip" value="ADDRESS"/><nvpair id="vip-n" name="cidr_netmask" value="24"/></instance_attributes>
  <operations><op id="vip-m" name="monitor" interval="5s" timeout="60s"/></operations></primitive>
 <primitive id="data" class="ocf" provider="heartbeat" type="Filesystem"><instance_attributes id="data-i"><nvpair id="data-d" name="device" value="none"/><nvpair id="data-f" name="fstype" value="tmpfs"/><nvpair id="data-p" name="directory" value="/srv/data"/></instance_attributes>
  <operations><op id="data-m" name="monitor" interval="20s" timeout="60s"/></operations></primitive>
 <primitive id="site" class="ocf" provider="heartbeat" type="anything"><instance_attributes id="site-i"><nvpair id="site-b" name="binfile" value="/usr/sbin/holdfast-hello"/><nvpair id="site-o" name="cmdline_options" value="ADDRESS:80 /srv/data/written"/></instance_attributes>
  <operations><op id="site-m" name="monitor" interval="5s" timeout="60s"/></operations></primitive>
 <primitive id="witness" class="ocf" provider="lab" type="journal"><operations><op id="witness-m" name="monitor" interval="5s" timeout="60s"/></operations></primitive>
</group>
<clone id="db"><meta_attributes id="db-a"><nvpair id="db-p" name="promotable" value="true"/></meta_attributes>
 <primitive id="store" class="ocf" provider="lab" type="journal"><instance_attributes id="store-i"><nvpair id="store-s" name="promotion_score" value="n1=5,n2=20,n3=10"/></instance_attributes>
  <operations><op id="store-m" name="monitor" interval="5s" timeout="60s" role="Promoted"/><op id="store-n" name="monitor" interval="6s" timeout="60s" role="Unpromoted"/></operations></primitive></clone>
</resources><constraints/>
<rsc_defaults><meta_attributes id="defaults"><nvpair id="defaults-s" name="resource-stickiness" value="1"/></meta_attributes></rsc_defaults>
</configuration><status/></cib>
`

// noted is where the real agents write what they change. All nodes have the same file.
const noted = "/run/lab/noted"

// note puts a script in the place of each agent, which writes down what is about to change.
func note(l *lab.Layer, agents ...string) {
	for _, name := range agents {
		agent := "/usr/lib/ocf/resource.d/heartbeat/" + name
		if _, err := os.Stat(agent); err != nil {
			continue
		}
		l.File("/usr/lib/lab/"+name, agent).Text(agent, `#!/bin/sh
case $1 in start | stop | promote | demote) echo "$(hostname) $1 $OCF_RESOURCE_INSTANCE" >>`+noted+` ;; esac
export OCF_RESKEY_crm_feature_set=3.9.0 # with a later one they use crm_attribute --promotion, which cannot set -INFINITY in Pacemaker 2.1.5
exec /usr/lib/lab/${0##*/} "$@"
`, 0o755)
	}
}

// cluster is a cluster with a client that asks its service all the time.
type cluster struct {
	*testing.T
	*pacemaker.Cluster
	client *client
	way    way
	// interrupt ends the command that runs on n1.
	interrupt func()
}

// extra is what a cluster has besides.
type extra struct {
	before string           // runs on each node at its first boot
	start  string           // follows it, in place of startPacemaker
	setUp  func(x *cluster) // runs when the nodes have booted
	layer  func(*lab.Layer) // more software
	conf   func(x *cluster) // changes the nodes' files before they are switched on
	ready  func(x *cluster) // runs when Pacemaker has a DC, before anything is waited for
	cib    func(text string) string
	client func(x *cluster) []func(context.Context) error // begins a second client, and says what it does in turn
}

// start makes a cluster with Pacemaker whose services run.
func start(t *testing.T, nodes int, with ...extra) *cluster {
	t.Helper()
	var more extra
	if len(with) > 0 {
		more = with[0]
	}
	if why := holdfast.PackagesMissing(); why != "" {
		t.Skip(why)
	}
	if _, err := os.Stat("/lib/systemd/system/pacemaker.service"); err != nil {
		t.Skip("Pacemaker is not installed")
	}
	x := &cluster{T: t}
	var names []string
	for i := range nodes {
		names = append(names, fmt.Sprintf("n%d", i+1))
	}
	x.Cluster = pacemaker.Start(t, pacemaker.Options{Options: lab.Options{Nodes: nodes, Systemd: true}, Token: 3000,
		Beside: func(l *lab.Layer) error {
			l.Link("/usr/local/sbin/ssh", "/usr/sbin/fence_lab").Text("/srv/data/.keep", "", 0o644)
			note(l, "IPaddr2", "Filesystem", "anything", "pgsql")
			if more.layer != nil {
				more.layer(l)
			}
			return holdfast.AddRepository(l)
		}})
	t.Cleanup(func() {
		for _, n := range x.Nodes() {
			for _, path := range []string{"/var/lib/holdfast/adopt/log", noted} {
				if log, err := n.ReadFile(path); t.Failed() && err == nil {
					t.Logf("%s of %s:\n%s", path, n.Name, log)
				}
			}
			if t.Failed() && n.Powered() {
				ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
				r, err := n.Run(ctx, "sh", "-c", "grep /srv/data /proc/mounts; hcs cluster cib || cibadmin --query")
				cancel()
				t.Logf("what %s has mounted, and its CIB (%v):\n%s", n.Name, err, r.Stdout)
			}
		}
	})
	// The address is known when the cluster exists, and its nodes are still off.
	text := firstCIB(strings.Join(names, " "))
	if more.cib != nil {
		text = more.cib(text)
	}
	text = strings.NewReplacer("ADDRESS", x.Net.Float(0).String(), "DATABASE", x.Net.Float(1).String()).Replace(text)
	for _, n := range x.Nodes() {
		x.must(n.WriteFile("/var/lib/pacemaker/cib/cib.xml", []byte(text), 0o644))
	}
	if more.conf != nil {
		more.conf(x)
	}
	x.must(holdfast.BootHosts(t.Context(), x.Cluster.Cluster, prepareHost+more.before))
	// All nodes start together: Pacemaker would fence one that is still installing its packages.
	x.must(holdfast.BootHosts(t.Context(), x.Cluster.Cluster, skipSysV+cmp.Or(more.start, startPacemaker)))
	if more.setUp != nil {
		more.setUp(x)
	}
	x.must(x.PowerOnAll(t.Context()))
	if more.ready != nil {
		more.ready(x)
	}
	x.client = &client{url: "http://" + x.Net.Float(0).String()}
	x.until("the service answers", func(ctx context.Context) (bool, error) {
		if x.client.ask(ctx) == nil {
			return true, nil
		}
		out, err := x.Node("n1").Exec(ctx, "crm_mon", "-1rf")
		return false, fmt.Errorf("%w %s", err, out)
	})
	x.until("the database is promoted on n2", func(ctx context.Context) (bool, error) {
		return slices.Contains(x.done(), "n2 promote store"), fmt.Errorf("%q", x.done())
	})
	var second []func(context.Context) error
	if more.client != nil {
		second = more.client(x)
	}
	x.exec("n1", "crm_resource", "--wait", "--timeout=120")
	ctx, cancel := context.WithCancel(t.Context())
	var asking sync.WaitGroup
	asking.Go(func() { x.client.run(ctx, x.client.ask, x.client.write) })
	asking.Go(func() { x.client.run(ctx, second...) })
	t.Cleanup(func() { cancel(); asking.Wait() })
	return x
}

// fileSystem is the resource whose agent needs fuser and modprobe.
var fileSystem = regexp.MustCompile(`(?s) <primitive id="data".*?</primitive>\n`)

func firstCIB(nodes string) string {
	text := strings.ReplaceAll(cib, "NODES", nodes)
	for _, program := range []string{"fuser", "modprobe"} {
		if _, err := exec.LookPath(program); err != nil {
			text = fileSystem.ReplaceAllString(text, "")
		}
	}
	return text
}

func (x *cluster) must(err error) {
	x.Helper()
	if err != nil {
		x.Fatal(err)
	}
}

func (x *cluster) until(what string, holds func(context.Context) (bool, error)) {
	x.Helper()
	x.must(holdfast.Poll(x.Context(), what, 3*time.Minute, holds))
}

func (x *cluster) exec(node string, command ...string) string {
	x.Helper()
	out, err := x.Node(node).Exec(x.Context(), command...)
	x.must(err)
	return out
}

// done lists what agents have done that changes a service: the real ones, and then those of the lab.
func (x *cluster) done() []string {
	x.Helper()
	var list []string
	if i := slices.IndexFunc(x.Nodes(), (*lab.Node).Powered); i >= 0 {
		text, err := x.Nodes()[i].ReadFile(noted)
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			x.Fatal(err)
		}
		list = strings.Split(strings.TrimSpace(string(text)), "\n")
	}
	entries, err := x.Journal()
	x.must(err)
	for _, e := range entries {
		if e.Phase == journal.Begin && slices.Contains([]string{"start", "stop", "promote", "demote"}, e.Op) {
			list = append(list, e.Node+" "+e.Op+" "+e.Resource)
		}
	}
	return list
}

// since lists what agents have done after an earlier list was made.
func (x *cluster) since(before []string) []string {
	x.Helper()
	now := x.done()
	for _, old := range before {
		if i := slices.Index(now, old); i >= 0 {
			now = slices.Delete(now, i, i+1)
		}
	}
	return now
}

// undisturbed runs a command on a node and fails if a service has noticed it.
func (x *cluster) undisturbed(node string, command ...string) {
	x.Helper()
	before, asked, began := x.done(), x.client.count(), time.Now()
	out := x.exec(node, command...)
	took := time.Since(began)
	if list := x.since(before); len(list) > 0 {
		x.Fatalf("%s: agents have changed services: %q\n%s", command, list, out)
	}
	x.until("the client has asked again", func(context.Context) (bool, error) { return x.client.count() > asked, nil })
	if failed := x.client.failures(); len(failed) > 0 {
		x.Fatalf("%s: the client got no answer: %q\n%s", command, failed, out)
	}
	x.Logf("%s took %s, %d requests, the slowest %s\n%s", command, took.Round(time.Millisecond), x.client.count()-asked, x.client.slowest().Round(time.Millisecond), out)
}

// client asks a web server again and again, and has it write every second time. No request may fail, and no write may be lost.
type client struct {
	url string
	// written is the size of the file after the last write, 0 before the first one.
	written int

	mu     sync.Mutex
	paused bool
	asked  int
	failed []string
	worst  time.Duration
}

// patience is how long a request may take on a busy machine.
const patience = 10 * time.Second

func (c *client) ask(ctx context.Context) error {
	_, err := c.get(ctx, "")
	return err
}

func (c *client) get(ctx context.Context, path string) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, c.url+path, nil)
	if err != nil {
		return "", err
	}
	req.Close = true
	r, err := http.DefaultClient.Do(req)
	if err != nil {
		return "", err
	}
	defer r.Body.Close()
	body, err := io.ReadAll(r.Body)
	if err == nil && r.StatusCode != http.StatusOK {
		err = fmt.Errorf("%s: %s", r.Status, body)
	}
	return strings.TrimSpace(string(body)), err
}

// write adds a line to the file behind the service. The file has grown by exactly that one since the last time.
func (c *client) write(ctx context.Context) error {
	body, err := c.get(ctx, "/add")
	if err != nil {
		return err
	}
	size, err := strconv.Atoi(body)
	if err == nil && c.written > 0 && size != c.written+1 {
		err = fmt.Errorf("the file had %d lines, and has %d after one more", c.written, size)
	}
	c.written = size
	return err
}

func (c *client) run(ctx context.Context, do ...func(context.Context) error) {
	for turn := 0; ctx.Err() == nil && len(do) > 0; turn++ {
		began := time.Now()
		c.mu.Lock()
		ignored := c.paused
		c.mu.Unlock()
		err := do[turn%len(do)](ctx)
		c.mu.Lock()
		c.asked++
		c.worst = max(c.worst, time.Since(began))
		if err != nil && ctx.Err() == nil && !c.paused && !ignored {
			c.failed = append(c.failed, began.Format("15:04:05.000 ")+err.Error())
		}
		c.mu.Unlock()
		time.Sleep(20 * time.Millisecond)
	}
}

// pause ignores failures from now on.
func (c *client) pause() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.paused = true
}

// resume counts failures again, once the client has seen the file that the service has after a move.
func (c *client) resume(x *cluster) {
	x.Helper()
	asked := c.count()
	x.until("the client has written again", func(context.Context) (bool, error) { return c.count() > asked+2, nil })
	c.mu.Lock()
	defer c.mu.Unlock()
	c.paused, c.worst = false, 0
}

func (c *client) count() int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.asked
}

func (c *client) slowest() time.Duration {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.worst
}

func (c *client) failures() []string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Clone(c.failed)
}
