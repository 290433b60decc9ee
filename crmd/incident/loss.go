package incident

import (
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/api"
)

// silencing are troubles that can make a whole node fall silent at any moment. With others it goes on sending its
// heartbeats, which come late before they end: cpu.overload alone is no reason for silence.
var silencing = []string{"memory.zone-accounting", "memory.kmem-leak", "memory.exhaustion", "memory.cgroup-oom", "oom.kill", "heartbeat.stall", "link.flap"}

// resetting are troubles after which a watchdog may reset the node although its heartbeat was on time.
var resetting = []string{"disk.damaged", "io.stall"}

// lastWords is how many of a node's last digests tell whether its heartbeat was late.
const lastWords = 10

// strained reports whether the last vitals of a node show that it waited for memory or that it came late.
func strained(in *api.Incident, node string) bool {
	d := last(in, node)
	return d != nil && (d.MemFull >= 5 || d.Stalls > 0 || d.OOMKills > 0) || lateBefore(in, node)
}

// lateBefore reports whether corosyncd or crmd of a node had not been on time lately.
func lateBefore(in *api.Incident, node string) bool {
	for _, e := range in.Evidence {
		if len(e.Digests) == 0 || e.Digests[0].Node != node {
			continue
		}
		for _, d := range e.Digests[max(0, len(e.Digests)-lastWords):] {
			if d.Heartbeat >= 200 || d.Late > 1000 {
				return true
			}
		}
	}
	return false
}

// saw reports whether the evidence holds these words.
func saw(in *api.Incident, words string) bool {
	return slices.ContainsFunc(in.Evidence, func(e api.IncidentEvidence) bool { return strings.Contains(e.Text, words) })
}

// diagnoseFence explains why a node was fenced that had not been lost.
func diagnoseFence(in *api.Incident) {
	in.Advice = nil
	in.Cause = api.Cause{Name: "asked", Confidence: api.Certain, Text: in.Trigger}
	if list := only(signs(in, in.Subject), silencing); len(list) > 0 && !strings.Contains(in.Trigger, askedFor) {
		take(in, list, fmt.Sprintf("%s was in trouble before it was fenced: %s", in.Subject, list[0].text))
	}
}

// only are the signs with these names.
func only(list []sign, names []string) []sign {
	return slices.DeleteFunc(slices.Clone(list), func(s sign) bool { return !slices.Contains(names, s.name) })
}

// diagnoseLoss explains why a node fell silent. What was observed at that moment says more than an alarm that the
// node had; an alarm counts when that trouble can silence a node.
func diagnoseLoss(in *api.Incident) {
	in.Advice = nil
	node := in.Subject
	list := signs(in, node)
	able := only(list, silencing)
	if lateBefore(in, node) {
		able = list
	}
	var because []string
	if d := last(in, node); d != nil {
		because = append(because, fmt.Sprintf("last vitals of %s %s: %s", node, when(d.At, in.Started), digestText(d)))
	}
	network := observed(in, node)
	cut := fmt.Sprintf("%s was cut off: nothing came over any link, and nothing shows that it was in trouble itself", node)
	switch {
	case saw(in, shotFor):
		for _, e := range in.Evidence {
			if why, ok := strings.CutPrefix(e.Text, shotFor); ok {
				in.Cause = api.Cause{Name: "asked", Confidence: api.Certain, Text: node + " was fenced: " + why}
				break
			}
		}
	case in.Isolated:
		in.Cause = api.Cause{Name: "isolated", Confidence: api.Possible, Because: because,
			Text: fmt.Sprintf("%s no longer heard %s and lost quorum: it was cut off itself, or the others are down", in.Owner, node)}
		in.Advice = []string{"Look at it from the nodes that had quorum: hcs explain there tells what became of " + in.Owner + "."}
	case saw(in, answeredRelay):
		in.Cause = api.Cause{Name: "heartbeat.network", Confidence: api.Certain,
			Text: node + " was alive, but the network path between it and another node was broken"}
		for _, e := range in.Evidence {
			if strings.Contains(e.Text, answeredRelay) {
				in.Cause.Because = append(in.Cause.Because, e.Text)
			}
		}
		in.Advice = []string{"Check routes, firewall rules, VLANs and switch ports between these two nodes.",
			"Give the cluster a second link over other hardware."}
	case len(able) > 0:
		take(in, able, fmt.Sprintf("%s was in trouble before it was lost: %s", node, able[0].text))
	case saw(in, answered):
		in.Cause = api.Cause{Name: "heartbeat.stall", Confidence: api.Likely, Text: fmt.Sprintf("corosyncd on %s stalled while the rest of the node answered", node), Because: because}
		in.Advice = []string{"Find out what kept corosyncd from running: a debugger, a frozen cgroup, a realtime process that does not yield; its log on " + node + " says for how long."}
	case len(network) > 0 || saw(in, ranOn) || saw(in, aliveAgain):
		in.Cause = api.Cause{Name: "heartbeat.network", Confidence: api.Likely, Text: cut}
		if len(network) > 0 {
			take(in, network, cut)
		}
		for _, e := range in.Evidence {
			if strings.Contains(e.Text, ranOn) || strings.Contains(e.Text, aliveAgain) {
				in.Cause.Because = append(in.Cause.Because, e.Text)
				break
			}
		}
		in.Cause.Because = append(in.Cause.Because, because...)
		in.Advice = append(in.Advice, "Look at the links of "+node+" (ip -s link, the switch ports) at that time.",
			"Give the cluster a second link over other hardware, and a quorum device where both sides can reach it.")
	case len(only(list, resetting)) > 0:
		list = only(list, resetting)
		take(in, list, fmt.Sprintf("%s had trouble with its disks, after which a watchdog may have reset it: %s", node, list[0].text))
		in.Cause.Confidence = api.Possible
	default:
		in.Cause = api.Cause{Name: "unknown", Confidence: api.Unknown, Because: because,
			Text: fmt.Sprintf("%s fell silent at once, on every link: it lost its power, crashed or was reset, or all its links were cut; nothing that it said before points at a shortage", node)}
		for _, s := range list {
			in.Cause.Because = append(in.Cause.Because, fmt.Sprintf("%s was raised on %s %s, but its heartbeat was on time until it ended", s.name, node, when(s.at, in.Started)))
		}
		in.Advice = []string{"Look at the event log of its management card (ipmitool sel list) for power and hardware, and at its kernel's last words after the boot (journalctl -k -b -1, pstore, kdump).",
			"If it ran on and only its links were cut, its own records say so as soon as it is back: look here again then."}
	}
}

// observed are the alarms of other nodes about a link to this one: a link that loses some heartbeats, or carrier, is
// the network; one that loses all of them at once may have a dead machine at its end.
func observed(in *api.Incident, node string) (list []sign) {
	for _, e := range in.Evidence {
		if a := e.Alarm; a != nil && a.Node != node && (a.Name == "heartbeat.network" || a.Name == "link.flap") && strings.HasSuffix(a.Subject, " to "+node) {
			list = append(list, sign{a.Name, a.Node, a.Severity, a.Subject, a.Raised, max(a.Raised, a.Updated), a.Summary, a.Advice})
		}
	}
	return list
}
