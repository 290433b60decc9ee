package database

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/hcs/complete"
	"github.com/holdfast-ha/holdfast/hcs/edit"
	"github.com/holdfast-ha/holdfast/hcs/resource/place"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/hcs/verb"
	"github.com/holdfast-ha/holdfast/internal/effective"
	"github.com/holdfast-ha/holdfast/internal/interrupt"
	"github.com/holdfast-ha/holdfast/resource-agents/arbitration"
	"github.com/holdfast-ha/holdfast/sched/pairs"
)

func switchover(s *session.Session) *cobra.Command {
	return verb.New(verb.Verb{
		Use: "switchover NAME [NODE]", Short: "Make another server the primary", Min: 1, Max: 2, Complete: complete.Each(complete.Found(s, databases), complete.Nodes(s)),
		Long: `The current primary becomes a replica. No commit is lost. Without NODE, the synchronous replica with
the least lag takes over. The primary first runs a checkpoint, which does not affect clients. Clients are then
interrupted briefly.`,
		Run: func(ctx context.Context, args []string) error {
			x, err := find(ctx, s, args[0])
			if err != nil {
				return err
			}
			node := ""
			if len(args) == 2 {
				node = args[1]
			}
			if x, node, err = x.awaitSuccessor(ctx, s, node); err != nil {
				return err
			}
			if s.CIBFile != "" {
				return place.Promote(ctx, s, x.clone(), node)
			}
			x.flush(ctx, s)
			if x, err = find(ctx, s, args[0]); err != nil { // that took a while
				return err
			}
			if x, node, err = x.awaitSuccessor(ctx, s, node); err != nil {
				return err
			}
			x.awaitSlots(ctx, s, node)
			return x.turn(ctx, s, node)
		},
	})
}

const (
	// turnLimit is how long a switchover may take.
	turnLimit = 5 * time.Minute
	// skew is how much the clocks of the nodes may differ: the constraint of a switchover must not end too early.
	skew = 10 * time.Minute
	// known is how long this node may take to hear of a new primary.
	known = 5 * time.Second
)

// turn makes a node the primary. Whatever happens, it leaves nothing that would move the primary at another time.
func (x *set) turn(ctx context.Context, s *session.Session, node string) error {
	defer interrupt.Hold(ctx)()
	if s.Wait == 0 {
		s.Wait = turnLimit
	}
	p := &pin{clone: x.clone(), node: node, until: s.Now().Add(s.Wait + skew)}
	edited, err := s.Edit(ctx, p.on)
	if err == nil {
		err = s.WaitStep(ctx, edited)
	}
	if err == nil && !session.Until(ctx, known, func() bool { now, err := find(ctx, s, x.name); return err == nil && now.primary() == node }) {
		err = session.Fail(api.CodeError, "%s was not promoted. Why: hcs explain %s", node, x.name)
	}
	if err == nil {
		return x.settle(ctx, s, p)
	}
	if ctx.Err() != nil {
		err = errors.New("interrupted")
	}
	if left := p.release(ctx, s, p.replaced...); left != nil {
		return session.Fail(session.Code(err), "%v\n%v", err, left)
	}
	return session.Fail(session.Code(err),
		"%v\nThe temporary constraint was removed. To see the current primary: hcs database status %s", err, x.name)
}

// settle takes the constraint back after a switchover. If the primary would go back at once, because of other constraints, one without an end stays.
func (x *set) settle(ctx context.Context, s *session.Session, p *pin) error {
	m := place.Moved{Resource: p.clone, From: []string{x.primary()}, To: []string{p.node}}
	var instead []*cibxml.Element
	if !p.stays(ctx, s, x.name) {
		m.Constraint, instead = p.id(), []*cibxml.Element{p.constraint()}
	}
	if left := p.release(ctx, s, instead...); left != nil {
		return session.Fail(session.Code(left), "%s is now the primary of %s.\n%v", p.node, x.name, left)
	}
	if s.JSON {
		return s.PrintJSON(m)
	}
	s.Say("Moved %s from %s to %s.", m.Resource, x.primary(), p.node)
	if m.Constraint != "" {
		s.Say("Without the constraint %s it would move back at once, so the constraint stays until: hcs resource "+
			"clear %s", m.Constraint, m.Resource)
	}
	return nil
}

// patience is how long the primary may write to its disk before a switchover begins.
const patience = time.Minute

// flush has the primary write everything to its disk while clients still work. Its agent looks for that with every monitor. Where this does not work,
// the primary does it when nobody can work any more.
func (x *set) flush(ctx context.Context, s *session.Session) {
	crm := s.CRM()
	defer crm.Close()
	set := func(ctx context.Context, op, value string) error {
		return crm.Call(ctx, http.MethodPost, api.PathAttrs,
			api.AttrUpdate{Op: op, Name: arbitration.FlushAttribute(x.name), Node: x.primary(), Value: value, Dampen: -1, Private: true}, nil)
	}
	if set(ctx, "update", "1") != nil {
		return
	}
	for end := time.Now().Add(patience); time.Now().Before(end) && ctx.Err() == nil; time.Sleep(100 * time.Millisecond) {
		list, err := published(ctx, crm, arbitration.FlushAttribute(x.name))
		if err == nil && !slices.ContainsFunc(list, func(v api.AttrValue) bool { return v.Node == x.primary() && v.Value != "" }) {
			return
		}
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), known) // it may have been interrupted
	defer cancel()
	_ = set(ctx, "delete", "")
}

// successor checks that a node may take over, or chooses one.
func (x *set) successor(node string) (string, error) {
	if x.primary() == "" {
		return "", session.Fail(api.CodeError, "%s has no primary%s. Why: hcs explain %s", x.name, x.wayOut(), x.name)
	}
	var fit []Server
	for _, r := range x.servers() {
		if r.Role == "replica" && r.Synchronous && r.Term != 0 && x.unfit(r.Node) == "" {
			fit = append(fit, r)
		}
	}
	slices.SortStableFunc(fit, func(a, b Server) int {
		return cmp.Or(cmp.Compare(len(a.Replay), len(b.Replay)), cmp.Compare(a.Lag, b.Lag)) // unhindered replay first
	})
	switch i := slices.IndexFunc(fit, func(r Server) bool { return r.Node == node }); {
	case node == x.primary():
		return "", session.Fail(api.CodeExists, "%s is already the primary of %s", node, x.name)
	case node != "" && x.unfit(node) != "":
		return "", session.Fail(api.CodeError, "cannot switch %s over: %s %s", x.name, node, x.unfit(node))
	case node != "" && i < 0:
		return "", session.Fail(api.CodeError, "%s is not a synchronous replica of %s, so it may lack commits; see: "+
			"hcs database status %s", node, x.name, x.name)
	case node != "":
		return node, nil
	case len(fit) == 0:
		return "", session.Fail(api.CodeError, "%s has no synchronous replica that could take over; see: hcs database status %s", x.name, x.name)
	}
	return fit[0].Node, nil
}

// unfit says why a replica should not take over although it may be synchronous, "" if nothing speaks against it.
func (x *set) unfit(node string) string {
	h, ok := x.report(node)
	primary, _ := x.report(x.primary())
	if ok && primary.Archive.Failing != "" && h.Archive.Oldest > primary.Archive.Horizon.Position {
		return "lacks WAL that " + x.primary() + " has failed to archive, so the archive would have a gap"
	}
	if !ok {
		return ""
	}
	return x.readiness().Obstacle(node)
}

// reportTimeout is how long a change may take to be reported: one monitor of the primary, and one of a replica.
const reportTimeout = 15 * time.Second

// awaitReports returns the first state that is ready, or the newest one after reportTimeout.
func (x *set) awaitReports(ctx context.Context, s *session.Session, isReady func(*set) bool) *set {
	now := x
	session.Until(ctx, reportTimeout, func() bool {
		if s.CIBFile != "" || isReady(now) {
			return true
		}
		if found, err := find(ctx, s, x.name); err == nil {
			now = found
		}
		return false
	})
	return now
}

// awaitSuccessor is successor after waiting for reports that may be outdated: a failure to archive, and the promotion
// score of a replica that has just become synchronous. It also returns the newest state.
func (x *set) awaitSuccessor(ctx context.Context, s *session.Session, requested string) (*set, string, error) {
	now := x.awaitReports(ctx, s, func(now *set) bool {
		if node, err := now.successor(requested); err == nil {
			return !now.isPromotionBanned(s, node)
		}
		primary, _ := now.report(now.primary())
		return primary.Archive.Failing == ""
	})
	node, err := now.successor(requested)
	if err == nil && now.isPromotionBanned(s, node) {
		err = session.Fail(api.CodeError, "cannot switch %s over: the promotion score of %s is %s; see: "+
			"hcs database status %s", x.name, node, arbitration.NoPromotion, x.name)
	}
	return now, node, err
}

// isPromotionBanned reports whether the scheduler sees a promotion score that no constraint outweighs.
func (x *set) isPromotionBanned(s *session.Session, node string) bool {
	attributes := pairs.Table(effective.New(x.conf, s.Now()).Node(node, x.doc))
	return attributes.Get("master-"+x.name) == arbitration.NoPromotion
}

// awaitSlots gives the next primary time to mirror new physical slots, and names the slots that will be lost.
func (x *set) awaitSlots(ctx context.Context, s *session.Session, node string) {
	now := x.awaitReports(ctx, s, func(now *set) bool {
		primary, _ := now.report(now.primary())
		return !slices.ContainsFunc(primary.Slots, func(slot arbitration.Slot) bool {
			return !slot.Logical && slot.Restart != 0 && slices.Contains(now.unreplicatedSlots(node), slot.Name)
		})
	})
	for _, name := range now.unreplicatedSlots(node) {
		s.Warn("the replication slot %s does not exist on %s; its consumer has to create it again", name, node)
	}
}

// clone is the resource around the servers, which is the one that moves.
func (x *set) clone() string {
	if p := edit.Parent(x.conf, x.name); p != nil {
		return p.ID()
	}
	return x.name
}
