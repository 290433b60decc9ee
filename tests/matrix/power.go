package matrix

import (
	"fmt"
	"net"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/holdfast-ha/holdfast/tests/bmc"
	"github.com/holdfast-ha/holdfast/tests/lab"
	"github.com/holdfast-ha/holdfast/tests/lab/enter"
	"github.com/holdfast-ha/holdfast/tests/lab/power"
)

// A slow BMC takes bmcLatency for each request, and switches the power bmcLag after it has accepted the request.
const (
	bmcLatency = 300 * time.Millisecond
	bmcLag     = 2 * time.Second
)

// cutPower switches machines off at the same moment. They stay off until restorePower.
func (r *rig) cutPower(nodes ...*lab.Node) {
	r.takeOut(nodes...)
	r.unplugged.add(nodes...)
	var cuts errgroup.Group
	for _, n := range nodes {
		r.logf("cut the power of %s", n.Name)
		r.configureFenceDevice(n)
		if n.Powered() {
			r.powerCuts.Store(boot{n.Name, n.Boot()}, true)
		}
		cuts.Go(n.PowerOff)
	}
	r.must(cuts.Wait())
	for _, n := range nodes {
		if card := r.bmcs[n]; card != nil {
			card.Set(false)
		}
	}
}

func (r *rig) restorePower(nodes ...*lab.Node) {
	for _, n := range nodes {
		if r.lost.has(n) {
			continue
		}
		r.logf("restored the power of %s", n.Name)
		r.unplugged.remove(n)
		r.configureFenceDevice(n)
		if card := r.bmcs[n]; card != nil {
			card.Set(true)
		}
		r.must(n.PowerOn(r.ctx))
	}
}

func (r *rig) setFenceBroken(n *lab.Node, broken bool) {
	r.logf("the fence device of %s is broken: %t", n.Name, broken)
	if broken {
		r.unfenced.add(n)
	} else {
		r.unfenced.remove(n)
	}
	r.configureFenceDevice(n)
}

func (r *rig) configureFenceDevice(n *lab.Node) {
	broken := r.unfenced.has(n)
	if card := r.bmcs[n]; card != nil {
		card.Break(bmc.Faults{Delay: bmcLatency, Late: bmcLag, Refuses: broken, Blind: broken})
		return
	}
	behaviour := power.Behaviour{KeepOff: r.unplugged.has(n), Delay: r.switchDelay}
	if broken {
		behaviour.Fail, behaviour.Verbs = "the BMC does not answer", []string{"on", "off", "reboot", "status"}
	}
	r.lab.Power.Behave(n.Name, behaviour)
}

// startBMCs serves a Redfish BMC for each node on the lab's last machine, and returns the XML of the fence devices.
func (r *rig) startBMCs() string {
	host := r.lab.Nodes()[len(r.lab.Nodes())-1]
	r.bmcs = map[*lab.Node]*bmc.Redfish{}
	var devices strings.Builder
	for _, n := range r.nodes {
		var listener net.Listener
		r.must(enter.Do(host.PID(), enter.Net, func() (err error) {
			listener, err = net.Listen("tcp", host.Addr(0).String()+":0")
			return err
		}))
		card := bmc.MakeRedfish(r.t, bmc.NewPowered(func(on bool) { r.switchPower(n, on, "its BMC") }))
		card.Serve(r.t, listener)
		r.bmcs[n] = card
		r.configureFenceDevice(n)
		fmt.Fprintf(&devices, bmcXML,
			n.Name, host.Name, card.Addr().Port, bmc.User, bmc.Password, card.Fingerprint())
	}
	return devices.String()
}

func (r *rig) switchPower(n *lab.Node, on bool, by string) {
	if r.ctx.Err() != nil || r.unplugged.has(n) {
		return
	}
	verb := power.Off
	if on {
		verb = power.On
	}
	_, _ = r.lab.Power.Do(r.ctx, verb, n.Name, by) // the switch records the outcome
}

const bmcXML = `<primitive id="bmc-%[1]s" class="stonith" type="fence_redfish"><instance_attributes id="%[1]s-bmc">
<nvpair id="%[1]s-hosts" name="pcmk_host_list" value="%[1]s"/><nvpair id="%[1]s-ip" name="ip" value="%[2]s"/>
<nvpair id="%[1]s-port" name="ipport" value="%[3]d"/><nvpair id="%[1]s-user" name="username" value="%[4]s"/>
<nvpair id="%[1]s-password" name="password" value="%[5]s"/><nvpair id="%[1]s-tls" name="ssl_fingerprint" value="%[6]s"/>
</instance_attributes><operations><op id="%[1]s-monitor" name="monitor" interval="60s"/></operations></primitive>`

const switchLatency = 700 * time.Millisecond

// failSwitchWithSecondLevel leaves each node a power switch on another network.
func failSwitchWithSecondLevel(r *rig, dc *lab.Node) {
	var names, levels []string
	for _, n := range r.nodes {
		r.lab.Power.Behave(n.Name, power.Behaviour{Slow: switchLatency})
		names = append(names, n.Name)
		levels = append(levels, fmt.Sprintf(levelsXML, n.Name))
	}
	r.tryRun(dc, "cibadmin --modify -o configuration -X '<configuration><resources>"+power.XML(names...)+
		"</resources><fencing-topology>"+strings.Join(levels, "")+"</fencing-topology></configuration>'")
	r.sleep(long) // for the nodes to measure the switch
	failSwitch(3*long)(r, dc)
}

const levelsXML = `<fencing-level id="%[1]s-first" target="%[1]s" index="1" devices="bmc-%[1]s"/>
<fencing-level id="%[1]s-second" target="%[1]s" index="2" devices="power"/>`
