package incident

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/api"
)

// silencing are troubles that can make a whole node fall silent at any moment. With others it goes on sending its
// heartbeats, which come late before they end: cpu.overload alone is no reason for silence.
var silencing = []string{"memory.zone-accounting", "memory.kmem-leak", "memory.exhaustion", "memory.cgroup-oom", "oom.kill", "heartbeat.stall", "link.flap"}

// killing are the troubles in which the kernel may kill a daemon.
var killing = []string{"memory.exhaustion", "memory.cgroup-oom", "oom.kill"}

// crashing are the troubles that can end in a kernel panic or a reset, and so explain a machine that is down.
var crashing = append([]string{"memory.zone-accounting", "memory.kmem-leak"}, killing...)

// events are the alarms that report something that has happened, and are cleared only minutes later.
var events = []string{"memory.cgroup-oom", "oom.kill", "heartbeat.stall", "link.flap"}

// recent is how long before an incident something may have happened, or an alarm have ended, to be its cause.
const recent = 30 * time.Second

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

// findCode returns the first evidence with a code, nil if there is none.
func findCode(in *api.Incident, code api.EvidenceCode) *api.IncidentEvidence {
	if i := slices.IndexFunc(in.Evidence, func(e api.IncidentEvidence) bool { return e.Code == code }); i >= 0 {
		return &in.Evidence[i]
	}
	return nil
}

// findDownReport returns the evidence that the node is down, nil if there is none or a later sign of life refutes it.
func findDownReport(in *api.Incident) *api.IncidentEvidence {
	if saw(in, ranOn) || saw(in, aliveAgain) || saw(in, answered) {
		return nil
	}
	return findCode(in, api.LossReportedDown)
}

// diagnoseFence explains why a node was fenced that had not been lost.
func diagnoseFence(in *api.Incident) {
	in.Advice = nil
	for _, code := range []api.EvidenceCode{api.CauseAsked, api.CauseUnfencing, api.CauseFenceRequired} {
		if findCode(in, code) != nil {
			in.Cause = api.Cause{Name: string(code), Confidence: api.Certain, Text: in.Trigger}
			return
		}
	}
	in.Cause = api.Cause{Name: api.Unknown, Confidence: api.Unknown,
		Text: in.Trigger + "; what led to it was not recorded on this node"}
	if list := only(signs(in, in.Subject), silencing); len(list) > 0 {
		take(in, list, fmt.Sprintf("%s was unhealthy before it was fenced: %s", in.Subject, list[0].text))
	}
}

// only are the signs with these names.
func only(list []sign, names []string) []sign {
	return slices.DeleteFunc(slices.Clone(list), func(s sign) bool { return !slices.Contains(names, s.name) })
}

// diagnoseLoss explains why a node was lost. What was observed at that moment says more than an alarm that the node
// had; an alarm counts when that trouble can silence a node.
func diagnoseLoss(in *api.Incident) {
	in.Advice = nil
	if !diagnoseLiveNode(in) {
		diagnoseSilence(in)
		return
	}
	if name := api.EvidenceCode(in.Cause.Name); name != api.LossDaemonDown && name != api.LossCRMUnreachable {
		return
	}
	// A daemon that is gone may have been killed for lack of memory, which is the root cause then.
	list := slices.DeleteFunc(only(signs(in, in.Subject), killing), func(s sign) bool {
		return slices.Contains(events, s.name) && in.Started-s.latest > recent.Milliseconds()
	})
	if symptom := in.Cause.Text; len(list) > 0 {
		take(in, list, fmt.Sprintf("%s was short of memory before it was lost: %s", in.Subject, list[0].text))
		in.Cause.Because = append([]string{symptom}, in.Cause.Because...)
	}
}

// diagnoseLiveNode explains the loss of a node that is known to have been running, and reports whether it was one.
func diagnoseLiveNode(in *api.Incident) bool {
	node := in.Subject
	fenced := slices.IndexFunc(in.Evidence, func(e api.IncidentEvidence) bool { return strings.HasPrefix(e.Text, shotFor) })
	pathAdvice := []string{"Check routes, firewall rules, VLANs and switch ports between these two nodes.",
		"Give the cluster a second link on separate hardware."}
	switch race := findCode(in, api.LossFenceRace); {
	case race != nil:
		in.Cause = api.Cause{Name: "isolated", Confidence: api.Certain, Text: race.Text}
		in.Advice = []string{fmt.Sprintf("hcs explain %s shows what %s has recorded.", findAuthor(in), node)}
	case fenced >= 0:
		e := in.Evidence[fenced]
		in.Cause = api.Cause{Name: string(e.Code), Confidence: api.Certain,
			Text: node + " was fenced: " + strings.TrimPrefix(e.Text, shotFor)}
		if e.Code == "" {
			in.Cause.Name, in.Cause.Confidence = api.Unknown, api.Unknown
		}
	case findCode(in, api.LossCRMUnreachable) != nil:
		in.Cause = api.Cause{Name: string(api.LossCRMUnreachable), Confidence: api.Certain,
			Text:    "the heartbeats of " + node + " continued, but the DC could not reach its crmd",
			Because: []string{findCode(in, api.LossCRMUnreachable).Text, "a firewall, a stopped crmd and a hung one look the same from here"}}
		in.Advice = []string{"Check that no firewall blocks crmd's TCP port (5420, unless crmd_port is set); hcs " +
			"doctor tests it.",
			"Read the log of crmd on " + node + " at that time: journalctl -u holdfast-crmd."}
	case findCode(in, api.LossRemoteDaemon) != nil:
		in.Cause = api.Cause{Name: string(api.LossRemoteDaemon), Confidence: api.Likely,
			Text:    "the machine of " + node + " answered, but its holdfast-remote had exited or hung",
			Because: []string{findCode(in, api.LossRemoteDaemon).Text}}
		in.Advice = []string{"Read the log on " + node + " at that time: journalctl -u holdfast-remote."}
	case findCode(in, api.LossUnannounced) != nil, findCode(in, api.LossDaemonDown) != nil:
		in.Cause = api.Cause{Name: string(api.LossDaemonDown), Confidence: api.Certain,
			Text: "corosyncd on " + node + " exited while the machine kept running, and before its resources were stopped"}
		if findCode(in, api.LossDaemonDown) != nil {
			in.Cause.Confidence = api.Likely
			in.Cause.Because = []string{"the machine answered that the heartbeat port is closed; " +
				"so does one that is still booting after a reset, and a firewall that rejects packets"}
		}
		in.Advice = []string{"Read the log of corosyncd on " + node + ": journalctl -u holdfast-corosyncd. Stop a node with hcs cluster stop."}
	case in.Isolated:
		in.Cause = api.Cause{Name: "isolated", Confidence: api.Possible, Because: lastVitals(in),
			Text: fmt.Sprintf("%s lost contact with %s and lost quorum: either it was cut off, or the others are down",
				in.Owner, node)}
		in.Advice = []string{"Run hcs explain on a node that had quorum, to see what happened to " + in.Owner + "."}
	case saw(in, answeredRelay) && findDownReport(in) == nil: // the probe may be older than the power loss
		in.Cause = api.Cause{Name: "heartbeat.network", Confidence: api.Certain,
			Text: node + " was alive, but the network path between it and another node was broken"}
		for _, e := range in.Evidence {
			if strings.Contains(e.Text, answeredRelay) {
				in.Cause.Because = append(in.Cause.Because, e.Text)
			}
		}
		in.Advice = pathAdvice
	case findCode(in, api.LossOneWay) != nil && !strained(in, node):
		in.Cause = api.Cause{Name: "heartbeat.network", Confidence: api.Likely,
			Text:    node + " was still reachable from here, but it and another node did not hear each other",
			Because: []string{findCode(in, api.LossOneWay).Text}}
		in.Advice = pathAdvice
	default:
		return false
	}
	return true
}

func lastVitals(in *api.Incident) []string {
	if d := last(in, in.Subject); d != nil {
		return []string{fmt.Sprintf("last vitals of %s %s: %s", in.Subject, when(d.At, in.Started), digestText(d))}
	}
	return nil
}

// findSilencing returns the alarms that can explain the silence of a node. An alarm about an event outlasts it by
// minutes, so it counts only if the event was recent or the node's last vitals show trouble.
func findSilencing(in *api.Incident, list []sign) []sign {
	switch node := in.Subject; {
	case lateBefore(in, node):
		return list
	case strained(in, node):
		return only(list, silencing)
	case saw(in, ranOn):
		return only(list, []string{"link.flap"}) // it was well, and kept running
	}
	list = slices.DeleteFunc(only(list, silencing), func(s sign) bool {
		return slices.Contains(events, s.name) && (s.name == "memory.cgroup-oom" || in.Started-s.latest > recent.Milliseconds())
	})
	if len(only(list, standing)) == len(list) {
		return nil
	}
	return list
}

// stallWindow is how long before a loss a stall may have been observed last to be its cause.
const stallWindow = 3 * time.Second

// wasSeenStalling reports whether another node has heard the crmd of a lost node while its heartbeats were missing. A
// fast fence can prevent the answer to the query that follows the loss.
func wasSeenStalling(in *api.Incident) bool {
	return slices.ContainsFunc(in.Evidence, func(e api.IncidentEvidence) bool {
		a := e.Alarm
		return a != nil && a.Name == "heartbeat.stall" && a.Subject == in.Subject &&
			in.Started-max(a.Raised, a.Updated) <= stallWindow.Milliseconds()
	})
}

// remoteSilence is in the reason for the loss of a remote node.
const remoteSilence = "lost: no heartbeat for"

const crashAdvice = "Check the event log of its BMC (ipmitool sel list) for power and hardware, and its kernel log " +
	"after the boot (journalctl -k -b -1, pstore, kdump)."

// diagnoseSilence explains the loss of a node whose heartbeats have stopped arriving.
func diagnoseSilence(in *api.Incident) {
	node, because := in.Subject, lastVitals(in)
	list := signs(in, node)
	able, network := findSilencing(in, list), observed(in, node)
	cut := fmt.Sprintf(
		"%s was cut off: nothing arrived on any link, and nothing shows that the node itself was unhealthy", node)
	switch down := findDownReport(in); {
	case down != nil && len(only(able, crashing)) == 0:
		in.Cause = api.Cause{Name: "node-down", Confidence: api.Likely, Because: append([]string{down.Text}, because...),
			Text: node + " stopped running: it lost its power, crashed or was reset"}
		for _, s := range able {
			in.Cause.Because = append(in.Cause.Because, fmt.Sprintf("%s was raised on %s %s: %s",
				s.name, node, when(s.at, in.Started), s.text))
		}
		in.Advice = []string{crashAdvice}
	case len(able) > 0:
		take(in, able, fmt.Sprintf("%s was unhealthy before it was lost: %s", node, able[0].text))
		if last(in, node) != nil && !strained(in, node) && able[0].severity != api.Critical && len(able) == 1 {
			in.Cause.Confidence = api.Possible
		}
	case saw(in, answered), len(network) == 0 && wasSeenStalling(in):
		in.Cause = api.Cause{Name: "heartbeat.stall", Confidence: api.Likely, Text: fmt.Sprintf("corosyncd on %s stalled while the rest of the node answered", node), Because: because}
		in.Advice = []string{"Find out what kept corosyncd from running: a debugger, a frozen cgroup, a realtime process that does not yield; its log on " + node + " says for how long.",
			"If that log shows no stall, check whether a firewall drops the heartbeats (UDP) and lets TCP through."}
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
			"Give the cluster a second link on separate hardware, and a quorum device where both sides can reach it.")
	case len(only(list, resetting)) > 0:
		list = only(list, resetting)
		take(in, list, fmt.Sprintf("%s had disk problems, after which a watchdog may have reset it: %s",
			node, list[0].text))
		in.Cause.Confidence = api.Possible
	default:
		in.Cause = api.Cause{Name: api.Unknown, Confidence: api.Unknown, Because: because,
			Text: fmt.Sprintf("the heartbeats of %s stopped arriving, and no node reported reaching it another way. "+
				"A power loss, a crash, a freeze and a failure of all its links look the same from here", node)}
		in.Advice = []string{crashAdvice,
			"If it kept running and only its links failed, its own records will show that once it is back: check " +
				"this incident again then."}
		if findCode(in, api.LossRestarted) != nil {
			in.Cause.Name, in.Cause.Confidence, in.Advice = "node-down", api.Possible, in.Advice[:1]
			in.Cause.Text = node + " stopped running: it lost its power, crashed or froze. " +
				"It has restarted since, and has no record of having been cut off"
			if saw(in, remoteSilence) {
				in.Cause.Name = api.Unknown
				in.Cause.Confidence, in.Cause.Text = api.Unknown, "no cluster node reached "+node+": it lost its "+
					"power, crashed, froze or was cut off. A remote node keeps no records that would tell these apart"
			}
		}
		for _, s := range list {
			in.Cause.Because = append(in.Cause.Because, fmt.Sprintf("%s was raised on %s %s, but its heartbeat was "+
				"on time until it was lost", s.name, node, when(s.at, in.Started)))
		}
	}
}

// observed are the alarms of other nodes about a link to this one: a link that loses some heartbeats, or carrier, is
// the network; one that loses all of them at once may have a dead machine at its end. A link that has been down for
// long says nothing about why the others have failed now.
func observed(in *api.Incident, node string) (list []sign) {
	for _, e := range in.Evidence {
		a := e.Alarm
		if a == nil || a.Node == node || a.Name != "heartbeat.network" && a.Name != "link.flap" || !strings.HasSuffix(a.Subject, " to "+node) {
			continue
		}
		if old := in.Started-a.Raised > recent.Milliseconds(); !old || !isLinkDown(a) {
			list = append(list, sign{a.Name, a.Node, a.Severity, a.Subject, a.Raised, max(a.Raised, a.Updated), a.Summary, a.Advice})
		}
	}
	return list
}

// isLinkDown also knows the summary, because older nodes and stored incidents have no code.
func isLinkDown(a *api.Alarm) bool {
	return a.Code == api.AlarmLinkDown || a.Code == "" && strings.HasSuffix(a.Summary, " is down")
}
