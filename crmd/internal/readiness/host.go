package readiness

import (
	"fmt"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/api"
)

const (
	// maxClockSkew is the difference between two clocks from which on date rules and timelines go wrong.
	maxClockSkew = 2 * time.Second
	// Certificates are renewed years before they expire, so these margins mean that renewal fails.
	certificateWarning, certificateCritical = 180 * 24 * time.Hour, 30 * 24 * time.Hour
)

func (c *checker) checkHosts() {
	for _, n := range c.reported() {
		for _, p := range n.Missing {
			c.checkMissing(n.Node, p)
		}
		for _, p := range n.Autostart {
			fix := "systemctl disable " + p.Name
			if p.Kind == api.NeedsNoScript {
				fix = "update-rc.d " + p.Name + " disable"
			}
			c.fail("enabled-at-boot", n.Node, fmt.Sprintf("%s starts %s at boot, so %s would run twice after a reboot",
				n.Node, p.Name, p.Owner), "on "+n.Node+": "+fix, p.Detail)
			c.alarm(api.Warning)
		}
		if n.StackDisabled {
			c.warn("stack-disabled", n.Node, n.Node+" would not rejoin the cluster after a reboot or a fence",
				"on "+n.Node+": systemctl enable holdfast", "holdfast.service is not enabled")
		}
		if len(n.UnboundAddresses) > 0 {
			c.fail("node-address", n.Node, fmt.Sprintf("no interface of %s has its cluster address %s", n.Node,
				list(n.UnboundAddresses)), "on "+n.Node+": ip address; add the address, or correct it with hcs apply",
				"the cluster file has "+list(n.UnboundAddresses)+" among the links of "+n.Node)
			c.alarm(api.Warning)
		}
		for _, x := range n.Certificates {
			c.checkCertificate(n.Node, x)
		}
	}
}

func (c *checker) checkMissing(node string, p api.Prerequisite) {
	if p.Kind == api.NeedsAlert {
		c.warn("missing-alert", node, fmt.Sprintf("%s cannot notify anybody from %s", p.Owner, node),
			"on "+node+": install "+p.Name+" and make it executable", p.Detail)
		return
	}
	if c.forecaster.Base.Excludes(p.Owner, node) {
		return
	}
	if p.Kind == api.NeedsImage {
		c.warn("missing-image", node, fmt.Sprintf("%s would have to pull its image within the start timeout on %s",
			p.Owner, node), "on "+node+": pull or load the image "+p.Name, p.Detail)
		return
	}
	fix := map[api.PrerequisiteKind]string{
		api.NeedsAgent: "install the agent " + p.Name, api.NeedsProgram: "install " + p.Name,
		api.NeedsDevice: "attach " + p.Name + " (lsblk)", api.NeedsInterface: "create the interface " + p.Name,
		api.NeedsNetwork:   "configure an address in the network of " + p.Name,
		api.NeedsSoftware:  "provide what the agent reports as missing or invalid",
		api.NeedsCarrier:   "check the cable and the switch port",
		api.NeedsUser:      "create the user " + p.Name,
		api.NeedsDirectory: "create " + p.Name,
		api.NeedsRuntime:   "install " + p.Name,
		api.NeedsSecret:    "restore the secret (cibsecret sync)",
	}[p.Kind]
	c.warn("missing-"+string(p.Kind), node, fmt.Sprintf("%s could not start on %s", p.Owner, node),
		fmt.Sprintf("on %s: %s; or: hcs constraint location %s avoids %[1]s", node, fix, c.constrainable(p.Owner)),
		p.Detail)
}

// constrainable is the name that a constraint must use for a primitive.
func (c *checker) constrainable(id string) string {
	for _, r := range c.services {
		if r.XMLID == id {
			return r.Outermost().XMLID
		}
	}
	return id
}

func (c *checker) checkCertificate(node string, x api.CertificateVitals) {
	end := time.UnixMilli(x.Ends)
	left := end.Sub(c.Now)
	if left >= certificateWarning && x.Problem == "" {
		return
	}
	evidence := []string{fmt.Sprintf("%d days are left", int(left.Hours()/24))}
	if x.Problem != "" {
		evidence = append(evidence, "the last renewal failed: "+x.Problem)
	}
	report := c.warn
	if left < certificateCritical {
		report = c.fail
	}
	report("certificate", node, fmt.Sprintf("the %s certificate of %s expires on %s", x.Name, node,
		end.UTC().Format(time.DateOnly)), "on "+node+": hcs cluster renew", evidence...)
}

// checkClocks compares each clock with the median, so that the asking node can be the wrong one.
func (c *checker) checkClocks() {
	nodes := c.reported()
	if len(nodes) < 2 {
		return
	}
	slices.SortStableFunc(nodes, func(a, b api.NodeFacts) int { return int(a.ClockOffset - b.ClockOffset) })
	median := nodes[(len(nodes)-1)/2]
	for _, n := range nodes {
		skew := time.Duration(n.ClockOffset-median.ClockOffset) * time.Millisecond
		if skew.Abs() > maxClockSkew {
			c.warn("clock-skew", n.Node, fmt.Sprintf("the clocks of %s and %s differ by %s", n.Node, median.Node,
				skew.Abs().Round(100*time.Millisecond)), "on both: timedatectl set-ntp true",
				fmt.Sprintf("the limit is %s; date rules and failure-timeout depend on the clock of the DC",
					maxClockSkew))
		}
	}
}
