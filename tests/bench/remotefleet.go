package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"syscall"
	"time"

	"github.com/holdfast-ha/holdfast/internal/pki"
	"github.com/holdfast-ha/holdfast/tests/lab"
	cluster "github.com/holdfast-ha/holdfast/tests/lab/holdfast"
	"github.com/holdfast-ha/holdfast/tests/lab/power"
)

const (
	// fleetSize is the number of holdfast-remote processes. They share one machine, with a port each.
	fleetSize = 100
	firstPort = 4000
	fleetIdle = 20 * time.Second
	// poolSize is what two cores can run of memberlist at the usual token. A pool of 103 overloads them.
	poolSize = 24
)

// measureFleet measures what a remote node with one service costs the DC, the other hosts and its own machine. It
// compares the heartbeats with a memberlist pool.
func measureFleet(ctx context.Context) (err error) {
	c, err := cluster.New(cluster.Options{Options: lab.Options{Nodes: 3}, Bare: 1})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, c.Close()) }()
	l := &remoteLab{Cluster: c.Cluster, members: c.Nodes(), remote: c.Bare()[0], samples: newSamples()}
	if err := c.PowerOnAll(ctx); err != nil {
		return err
	}
	dc, err := c.WaitIdle(ctx)
	if err != nil {
		return err
	}
	resources, constraints, err := l.startFleet(ctx)
	if err != nil {
		return err
	}
	empty, err := measureIdle(dc, "crmd")
	if err != nil {
		return err
	}
	began := time.Now()
	if err := l.configure(ctx, power.XML(c.Names()...)+resources, constraints); err != nil {
		return err
	}
	err = poll(ctx, "every service runs", 10*time.Minute, 500*time.Millisecond, func() (bool, error) {
		files, err := os.ReadDir(fmt.Sprintf("/proc/%d/root/run/lab-state", l.remote.PID()))
		return len(files) == fleetSize, err
	})
	l.samples.add("fleet:connect-and-start", "ms", since(began, time.Now()))
	if err = errors.Join(err, l.settle(ctx)); err != nil {
		return err
	}
	if err := l.recordFleet(dc, empty); err != nil {
		return err
	}
	if err := l.remote.PowerOff(); err != nil { // the pool gets the machine for itself
		return err
	}
	return errors.Join(measurePool(ctx, l.samples), report(os.Stdout, l.samples, newSamples(), ""))
}

func (l *remoteLab) startFleet(ctx context.Context) (resources, constraints string, err error) {
	authority, err := pki.LoadAuthority(l.members[0].Disk("/etc/holdfast/pki"))
	if err != nil {
		return "", "", err
	}
	var script strings.Builder
	for i := range fleetSize {
		name, port := fmt.Sprint("r", i), fmt.Sprint(firstPort+i)
		request, key, err := pki.Request(name)
		if err != nil {
			return "", "", err
		}
		signed, err := authority.SignRemote(time.Now(), name, request)
		if err == nil {
			err = pki.WriteRemote(fmt.Sprintf("/proc/%d/root/run/%s/remote", l.remote.PID(), name), time.Now(), name,
				signed, key)
		}
		if err != nil {
			return "", "", err
		}
		fmt.Fprintf(&script, "HOLDFAST_ETC_DIR=/run/%[1]s HOLDFAST_RUN_DIR=/run/%[1]s setsid holdfast-remote "+
			"--listen :%[2]s >/dev/null 2>&1 &\n", name, port)
		resources += fmt.Sprintf(`<primitive id="%[1]s" class="ocf" provider="pacemaker" type="remote">`+
			`<instance_attributes id="%[1]s-ia">%[2]s</instance_attributes><operations>%[3]s</operations></primitive>`+
			`<primitive id="s%[1]s" class="ocf" provider="lab" type="journal">`+
			`<operations>%[4]s</operations></primitive>`,
			name, nvpairs(name, "server", l.remote.Addr(0).String(), "port", port), monitor(name, "60s"),
			monitor("s"+name, "1h"))
		constraints += fmt.Sprintf(`<rsc_location id="s%[1]s-at" rsc="s%[1]s" node="%[1]s" score="INFINITY" `+
			`resource-discovery="exclusive"/>`, name)
	}
	_, err = l.remote.RunWith(ctx, script.String(), "sh")
	return resources, constraints, err
}

// measureIdle returns the memory of the processes of one name, and their CPU time in each second.
func measureIdle(n *lab.Node, process string) (lab.Usage, error) {
	before, err := n.Usage()
	if err != nil {
		return lab.Usage{}, err
	}
	time.Sleep(fleetIdle)
	after, err := n.Usage()
	u := after[process]
	u.Own = (u.Own - before[process].Own) / (fleetIdle / time.Second)
	return u, err
}

func (l *remoteLab) recordFleet(dc *lab.Node, empty lab.Usage) error {
	remotes, err := measureIdle(l.remote, "holdfast-remote")
	if err != nil {
		return err
	}
	full, err := measureIdle(dc, "crmd")
	each := func(name, unit string, total float64) { l.samples.add("fleet:"+name, unit, total/fleetSize) }
	each("remote-rss", "MiB", mib(remotes.RSS))
	each("remote-private", "MiB", mib(remotes.Private))
	each("remote-cpu", "ms/s", float64(remotes.Own.Microseconds())/1000)
	each("dc-rss", "KiB", float64(full.RSS-empty.RSS)/1024)
	each("dc-cpu", "ms/s", float64((full.Own-empty.Own).Microseconds())/1000)
	return err
}

// measurePool kills members of a memberlist pool that is tuned to the token, and measures when another one,
// which stands for the DC, knows it.
func measurePool(ctx context.Context, into *samples) error {
	var pool []*swimNode
	defer func() {
		for _, n := range pool {
			n.stop()
		}
	}()
	for i := range poolSize {
		n, err := startSwimNode(fmt.Sprint("m", i), usualToken, pool[:min(len(pool), 3)])
		if err != nil {
			return err
		}
		pool = append(pool, n)
	}
	time.Sleep(5 * time.Second)
	for i := 3; i < 8; i++ {
		name, began := fmt.Sprint("m", i), time.Now()
		if err := pool[i].cmd.Process.Signal(syscall.SIGKILL); err != nil {
			return err
		}
		err := poll(ctx, "memberlist loses "+name, time.Minute, 10*time.Millisecond, func() (bool, error) {
			return pool[0].lostAt(name).After(began), nil
		})
		if err != nil {
			return err
		}
		into.add("fleet:memberlist-detection", "ms", since(began, pool[0].lostAt(name)))
	}
	return nil
}
