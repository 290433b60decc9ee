package main

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/tests/lab"
	cluster "github.com/holdfast-ha/holdfast/tests/lab/holdfast"
	"github.com/holdfast-ha/holdfast/tests/lab/pacemaker"
	"github.com/holdfast-ha/holdfast/tests/lab/power"
	"github.com/holdfast-ha/holdfast/tests/lab/room"
	"github.com/holdfast-ha/holdfast/tests/lab/trial"
)

// remoteLab is three cluster nodes of either stack with podman, and the machine n4 as a remote node.
type remoteLab struct {
	*lab.Cluster
	members []*lab.Node
	remote  *lab.Node
	// containerOptions give a replica what its stack needs in the image.
	containerOptions string
	samples          *samples
}

// compareRemote measures the loss of a remote node, of its connection's host, and of the host of a bundle's promoted
// replica. Both stacks have the operations that pcs writes.
func compareRemote(ctx context.Context, stacks []string, repeats int, log *slog.Logger) error {
	if why := cluster.PodmanMissing(); why != "" {
		return errors.New(why)
	}
	results := map[string]*samples{"holdfast": newSamples(), "pacemaker": newSamples()}
	var failed []error
	for _, name := range stacks {
		start := map[string]func(context.Context) (*remoteLab, error){"holdfast": startOurs,
			"pacemaker": startPeers}[name]
		if start == nil {
			return fmt.Errorf("invalid BENCH_STACKS %q: use holdfast or pacemaker", name)
		}
		log.Info("measure", "what", "remote", "stack", name, "load", busy())
		l, err := start(ctx)
		if err == nil {
			l.samples = results[name]
			err = l.measure(ctx, repeats)
		}
		if l != nil {
			if err != nil {
				l.Describe(os.Stderr)
			}
			err = errors.Join(err, l.Close())
		}
		if err != nil {
			failed = append(failed, fmt.Errorf("%s: %w", name, err))
		}
	}
	return errors.Join(append(failed, report(os.Stdout, results["holdfast"], results["pacemaker"], "pacemaker"))...)
}

func startOurs(ctx context.Context) (*remoteLab, error) {
	software, err := cluster.Software()
	if err != nil {
		return nil, err
	}
	cluster.AddPodman(software)
	c, err := cluster.New(cluster.Options{Options: lab.Options{Nodes: 3, Software: software}, Bare: 1,
		Before: cluster.PodmanBoot})
	if err != nil {
		return nil, err
	}
	l := &remoteLab{Cluster: c.Cluster, members: c.Nodes(), remote: c.Bare()[0]}
	if err = c.PowerOnAll(ctx); err == nil {
		_, err = c.WaitIdle(ctx)
	}
	if err != nil {
		return l, err
	}
	return l, cluster.JoinRemote(ctx, l.members[0], l.remote)
}

func startPeers(ctx context.Context) (*remoteLab, error) {
	root, err := room.Root()
	if err != nil {
		return nil, err
	}
	daemon := filepath.Join(root, ".tools/remote/usr/sbin/pacemaker-remoted")
	if _, err := os.Stat(daemon); err != nil {
		return nil, fmt.Errorf("%w; `make bench BENCH=remote` fetches it", err)
	}
	c, err := pacemaker.New(pacemaker.Options{Options: lab.Options{Nodes: 3}, Bare: 1, Before: cluster.PodmanBoot,
		Beside: func(software *lab.Layer) error {
			cluster.AddPodman(software)
			software.File("/usr/sbin/pacemaker-remoted", daemon)
			software.Text("/etc/pacemaker/authkey", strings.Repeat("a key for the lab", 16), 0o644)
			software.Text("/etc/lab-boot", "#!/bin/sh\npacemaker-remoted\nexec sleep infinity\n", 0o755)
			return nil
		}})
	if err != nil {
		return nil, err
	}
	return &remoteLab{Cluster: c.Cluster, members: c.Nodes(), remote: c.Node("n4"),
		containerOptions: "-v /usr:/usr:ro -v /lib:/lib:ro -v /lib64:/lib64:ro -v /etc/passwd:/etc/passwd:ro " +
			"-v /etc/group:/etc/group:ro"}, c.PowerOnAll(ctx)
}

func (l *remoteLab) member() *lab.Node {
	return l.members[slices.IndexFunc(l.members, (*lab.Node).Powered)]
}

func (l *remoteLab) run(ctx context.Context, stdin string, command ...string) (string, error) {
	r, err := l.member().RunWith(ctx, stdin, command...)
	if err == nil {
		err = r.Err(l.member().Name, command...)
	}
	return r.Stdout, err
}

func (l *remoteLab) configure(ctx context.Context, resources, constraints string) error {
	_, err := l.run(ctx, "<configuration><resources>"+resources+"</resources><constraints>"+constraints+
		"</constraints></configuration>", "cibadmin", "--modify", "--allow-create", "-o", "configuration", "--xml-pipe")
	return err
}

// await polls until find returns a node, and then until the cluster is idle. It returns when the node was found.
func (l *remoteLab) await(ctx context.Context, what string, find func() *lab.Node) (n *lab.Node, at time.Time,
	err error) {
	err = poll(ctx, what, 5*time.Minute, 5*time.Millisecond, func() (bool, error) {
		n, at = find(), time.Now()
		return n != nil, nil
	})
	if err == nil {
		err = l.settle(ctx)
	}
	return n, at, err
}

func (l *remoteLab) settle(ctx context.Context) error {
	return poll(ctx, "the cluster is idle", 5*time.Minute, time.Second, func() (bool, error) {
		out, err := l.run(ctx, "", "sh", "-c", `sleep 1; crm_mon -1; crmadmin -S "$(crmadmin -Dq)" 2>&1`)
		online := !slices.ContainsFunc(l.members, func(n *lab.Node) bool {
			_, list, _ := strings.Cut(out, "* Online: [")
			list, _, _ = strings.Cut(list, "]")
			return n.Powered() && !strings.Contains(list, n.Name)
		})
		return online && strings.Contains(out, "S_IDLE"), err
	})
}

// findState returns a function that finds the machine on which a file has this content.
func findState(nodes []*lab.Node, pattern, want string) func() *lab.Node {
	return func() *lab.Node {
		for _, n := range nodes {
			files, _ := filepath.Glob(fmt.Sprintf("/proc/%d/root%s", n.PID(), pattern))
			for _, f := range files {
				if text, _ := os.ReadFile(f); strings.TrimSpace(string(text)) == want {
					return n
				}
			}
		}
		return nil
	}
}

// cut takes a machine's power at a random point between two heartbeats, and measures until find succeeds.
func (l *remoteLab) cut(ctx context.Context, name string, n *lab.Node, find func() *lab.Node) error {
	time.Sleep(rand.N(time.Second))
	began := time.Now()
	if err := n.PowerOff(); err != nil {
		return err
	}
	_, at, err := l.await(ctx, name, find)
	l.samples.add(name, "ms", since(began, at))
	return err
}

func (l *remoteLab) measure(ctx context.Context, repeats int) error {
	l.Power.Behave("", power.Behaviour{KeepOff: true})
	err := l.configure(ctx,
		power.XML(l.Names()...)+cluster.ConnectionXML(l.remote)+trial.JournalledXML(1, "10s", "20s"),
		`<rsc_location id="j1-on-n4" rsc="j1" node="n4" score="100"/>`)
	for range repeats {
		if err == nil {
			err = l.loseRemote(ctx)
		}
	}
	if err != nil {
		return err
	}
	return l.measureBundle(ctx, repeats)
}

func (l *remoteLab) loseRemote(ctx context.Context) error {
	const state = "/run/lab-state/j1"
	if _, _, err := l.await(ctx, "j1 runs on n4", findState([]*lab.Node{l.remote}, state, "started")); err != nil {
		return err
	}
	if err := l.cut(ctx, "remote-power-cut", l.remote, findState(l.members, state, "started")); err != nil {
		return err
	}
	if err := l.remote.PowerOn(ctx); err != nil || l.containerOptions == "" {
		return err
	}
	_, err := l.run(ctx, "", "crm_resource", "--cleanup", "-r", "n4") // Pacemaker may have given up by now
	return err
}

func (l *remoteLab) measureBundle(ctx context.Context, repeats int) error {
	for _, n := range l.members {
		if err := cluster.ImportImage(ctx, n); err != nil {
			return err
		}
	}
	err := l.configure(ctx,
		fmt.Sprintf(`<bundle id="db-bundle"><podman image="%s" replicas="3" promoted-max="1" options="%s"/>
<network ip-range-start="%s" host-netmask="%d" host-interface="%s"/>
<storage><storage-mapping id="db-data" source-dir-root="/run/db" target-dir="/data" options="rw"/></storage>
<primitive id="db" class="ocf" provider="lab" type="service"><instance_attributes id="db-params">
<nvpair id="db-dir" name="dir" value="/data"/></instance_attributes><operations>
<op id="db-monitor" name="monitor" interval="11s"/><op id="db-promoted" name="monitor" interval="10s" role="Promoted"/>
</operations></primitive></bundle>`, cluster.Image, l.containerOptions, l.Net.Float(1), l.Net.Bits(), l.Net.NIC(0)),
		`<rsc_location id="db-not-on-n4" rsc="db-bundle" node="n4" score="-INFINITY" resource-discovery="never"/>`)
	findPromoted := findState(l.members, "/run/db/*/db", "promoted")
	for range repeats {
		var host *lab.Node
		if err == nil {
			host, _, err = l.await(ctx, "a replica is promoted", findPromoted)
		}
		if err == nil {
			err = l.cut(ctx, "bundle-host-power-cut", host, findPromoted)
		}
		if err == nil {
			err = host.PowerOn(ctx)
		}
		if err == nil {
			_, _, err = l.await(ctx, "its replica is back", findState([]*lab.Node{host}, "/run/db/*/db", "started"))
		}
	}
	return err
}
