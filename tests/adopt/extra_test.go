package adopt

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/tests/blockdev"
	"github.com/holdfast-ha/holdfast/tests/lab"
	"github.com/holdfast-ha/holdfast/tests/lab/holdfast"
	"github.com/holdfast-ha/holdfast/tests/lab/trial"
)

// guardSettings are the same for both stacks. A node of the lab has no watchdog and no realtime priority.
const guardSettings = "SBD_DEVICE=/dev/sbd-disk\nSBD_WATCHDOG_DEV=/dev/null\nSBD_OPTS=-R\n"

const deviceConf = `quorum {
 provider: corosync_votequorum
 device {
  model: net
  votes: 1
  net {
   algorithm: ffsplit
   host: %s
  }
 }
}`

// serveDevice makes n1 the server of the quorum device too, and gives the nodes their certificates as Corosync's tools do it.
const serveDevice = `set -e
hcs qdevice setup model net
setsid hcs qdevice serve </dev/null >/run/qnetd.log 2>&1 &
corosync-qdevice-net-certutil -i -c /etc/holdfast/qnetd/ca.crt
corosync-qdevice-net-certutil -r -n lab
hcs qdevice sign lab /etc/corosync/qdevice/net/nssdb/qdevice-net-node.crq -o /root/lab.crt
corosync-qdevice-net-certutil -M -c /root/lab.crt`

// The usual cluster of two nodes has sbd or a quorum device, and some have tickets.
func TestThereAndBack_WithSbdAQuorumDeviceAndATicket(t *testing.T) {
	if !everything {
		t.Skip("part of make adopt")
	}
	for _, program := range []string{"/usr/sbin/corosync-qdevice", "/usr/sbin/sbd"} {
		if _, err := os.Stat(program); err != nil {
			t.Skip(err)
		}
	}
	disk := blockdev.New(t, 1<<20, 0)
	var stat unix.Stat_t
	if err := unix.Stat(disk.Path, &stat); err != nil {
		t.Fatal(err)
	}
	x := start(t, 2, extra{
		before: fmt.Sprintf(`mknod /dev/sbd-disk b %d %d
[ $(hostname) != n1 ] || [ -e /root/disk ] || { /usr/sbin/sbd -d /dev/sbd-disk -2 0 create; touch /root/disk; }
until /usr/sbin/sbd -d /dev/sbd-disk dump; do sleep 0.1; done
systemctl enable sbd corosync-qdevice
`, unix.Major(stat.Rdev), unix.Minor(stat.Rdev)),
		layer: func(l *lab.Layer) { l.Text("/etc/default/sbd", guardSettings, 0o644) },
		cib: func(text string) string {
			return strings.Replace(text, "<constraints/>", `<constraints><rsc_ticket id="site-paris" rsc="web" ticket="paris" loss-policy="stop"/></constraints>`, 1)
		},
		conf: func(x *cluster) {
			for _, n := range x.Nodes() {
				text, err := n.ReadFile("/etc/corosync/corosync.conf")
				x.must(err)
				before, rest, _ := strings.Cut(string(text), "quorum {")
				_, after, _ := strings.Cut(rest, "}")
				x.must(n.WriteFile("/etc/corosync/corosync.conf", []byte(before+fmt.Sprintf(deviceConf, x.Node("n1").Addr(0))+after), 0o644))
			}
		},
		ready: func(x *cluster) {
			const store = "/etc/corosync/qdevice/net/nssdb/qdevice-net-node.p12"
			x.exec("n1", "sh", "-c", serveDevice)
			for _, from := range []string{"/etc/holdfast/qnetd/ca.crt", store} {
				raw, err := x.Node("n1").ReadFile(from)
				x.must(err)
				x.must(x.Node("n2").WriteFile("/root/"+filepath.Base(from), raw, 0o600))
			}
			x.exec("n2", "sh", "-c", "corosync-qdevice-net-certutil -i -c /root/ca.crt && corosync-qdevice-net-certutil -m -c /root/qdevice-net-node.p12")
			for _, n := range []string{"n1", "n2"} {
				x.exec(n, "systemctl", "start", "corosync-qdevice")
			}
			x.exec("n1", "crm_ticket", "--ticket", "paris", "--grant", "--force")
		},
	})
	for range trial.Runs(1) {
		x.votes("corosync-quorumtool")
		x.undisturbed("n1", "hcs", "--yes", "cluster", "adopt")
		x.votes("/usr/lib/holdfast/sbin/corosync-quorumtool")
		x.guarded("holdfast-tools")
		if out := x.exec("n2", "/usr/lib/holdfast/sbin/crm_ticket", "--info"); !strings.Contains(out, "paris\tgranted") {
			t.Errorf("the ticket is not granted any more: %s", out)
		}
		x.undisturbed("n2", "hcs", "--yes", "cluster", "return")
		x.guarded("/usr/sbin/sbd")
	}
	x.votes("corosync-quorumtool")
}

// votes waits until both nodes have the vote of the quorum device.
func (x *cluster) votes(tool string) {
	x.Helper()
	for _, n := range x.Nodes() {
		x.until(n.Name+" has the device's vote", func(ctx context.Context) (bool, error) {
			r, err := n.Run(ctx, tool, "-s")
			if err != nil {
				return false, err
			}
			return strings.Contains(r.Stdout, "Total votes:      3"), fmt.Errorf("%s%s", r.Stdout, r.Stderr)
		})
	}
}

// guarded fails unless that program guards both nodes.
func (x *cluster) guarded(program string) {
	x.Helper()
	for _, n := range x.Nodes() {
		x.must(holdfast.Poll(x.Context(), n.Name+" is guarded by "+program, trial.Limit, func(ctx context.Context) (bool, error) {
			out, err := n.Exec(ctx, "sh", "-c", "readlink /proc/$(cat /run/sbd.pid | tr -d ' ')/exe")
			return err == nil && strings.HasSuffix(strings.TrimSpace(out), program), fmt.Errorf("%s %w", out, err)
		}))
	}
}
