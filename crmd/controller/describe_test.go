package controller

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/cib/lrm"
)

// describe returns one line for an output. It leaves out notes about single operations.
func (w *world) describe(o Output) string {
	switch o := o.(type) {
	case Campaign:
		return map[bool]string{true: "campaign unless another node leads", false: "campaign"}[o.Ask]
	case AskProgress:
		return "ask progress of " + strings.Join(o.Nodes, " ")
	case Enlist:
		return fmt.Sprintf("enlist %s (%d.%d.%d)", o.Node, o.Generation.Epoch, o.Generation.Ring, o.Generation.Term)
	case Send:
		w.keys[o.Node+" "+lrm.OpKey(o.Order.Rsc, o.Order.Task, o.Order.Interval)] = o.Order.Key
		text := fmt.Sprintf("order %s: %s %s %s", o.Node, o.Order.Kind, o.Order.Rsc, o.Order.Task)
		for _, e := range o.Earlier {
			text += ", behind " + e.Kind + " " + e.Task
		}
		return text
	case Plan:
		return "plan " + cib.VersionOf(o.Doc).String() + " because of " + w.reason()
	case Fence:
		w.keys["fence "+o.Request.Target] = o.Request.ID
		w.keys["fence "+o.Request.Target+strconv.FormatUint(uint64(o.Request.Incarnation), 10)] = o.Request.ID
		return fmt.Sprintf("fence %s delay=%d incarnation=%d: %s", o.Request.Target, o.Request.Delay, o.Request.Incarnation, o.Request.Reason)
	case Proven:
		return fmt.Sprintf("proven dead: %d in incarnation %d", o.ID, o.Incarnation)
	case LetGo:
		return fmt.Sprintf("let go, reset=%v", o.Reset)
	case Share:
		if name := o.Entries[0].Name; name == "#feature-set" || name == "#fence-race-proposal" {
			return ""
		}
		return "share" + told(o.Entries)
	case ShareWith:
		if !o.Entries[0].Settled {
			return ""
		}
		return "repeat to " + o.Node + ":" + told(o.Entries)
	case Propose:
		return "propose " + cib.VersionOf(o.New).String()
	case Recover:
		return map[bool]string{true: "force and "}[o.Forced] + "recover raft: " + o.Reason
	case AddVoter:
		return "add voter " + o.Node
	case AddLearner:
		return "add learner " + o.Node
	case DemoteVoter:
		return "demote voter " + o.Node
	case Provisional:
		return "keep a provisional change"
	case RemoveVoter:
		return "remove voter " + o.Node
	case Answer:
		if o.Err != nil {
			return "answer: " + o.Err.Error()
		}
		if c, ok := o.Value.(api.CleanupReply); ok {
			return "answer: cleaned " + strings.Join(c.Cleaned, ", ")
		}
		return "answer: ok"
	case Note:
		if o.Kind == "op-start" || o.Kind == "op-done" || o.Kind == "view" || o.Kind == "joined" || o.Kind == "quorum" {
			return ""
		}
		return strings.TrimSpace(o.Kind + " " + o.Text)
	}
	return ""
}
