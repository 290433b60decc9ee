package adopt

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/hcs/adopt/course"
	"github.com/holdfast-ha/holdfast/hcs/adopt/survey"
	"github.com/holdfast-ha/holdfast/hcs/session"
)

// Result is what a change prints with --json.
type Result struct {
	Way Way `json:"way"`
	// Stage is how this node ended, Why what kept it from changing.
	Stage course.Stage `json:"stage"`
	Why   string       `json:"why,omitempty"`
	// Places are where the services run.
	Places map[string]string `json:"places"`
}

// say tells a person about the progress.
func say(s *session.Session, format string, args ...any) {
	s.Say("%s  %s", s.Now().Format("15:04:05"), fmt.Sprintf(format, args...))
}

// together changes all nodes. parts has one for each node; own is the one of this node.
func together(ctx context.Context, s *session.Session, r reach, parts []*Part, own *Part) error {
	// From here on the command finds what it has begun when it is run again.
	f := folderOf(s)
	if err := f.forget(); err != nil {
		return err
	}
	if err := f.write(partFile, own); err != nil {
		return err
	}
	for _, p := range parts {
		if p != own {
			if err := r.give(ctx, s, p); err != nil {
				return err
			}
			if !r.byHand {
				say(s, "%s is ready", p.Node)
			}
		}
	}
	if err := begin(ctx, s, own); err != nil {
		return err
	}
	if err := commence(ctx, s, own); err != nil {
		return err
	}
	return follow(ctx, s, own)
}

// commence begins maintenance when every node is ready, so that it is short. Until then the old stack looks after the services.
func commence(ctx context.Context, s *session.Session, part *Part) error {
	from, _ := stacks(s, part.Way)
	f := folderOf(s)
	var options *cibxml.Element // nil as long as a node is not ready
	session.Until(ctx, part.Patience, func() bool {
		var st course.State
		if _, err := f.read(stateFile, &st); err != nil || st.Stage != "" && st.Stage != course.Gathering {
			return true // it has gone on, or given up
		}
		if doc, err := from.document(ctx); err == nil && len(unready(doc, part.Nodes, part.ID)) == 0 {
			options = cib.Section(doc, "crm_config")
		}
		return options != nil
	})
	if options == nil {
		return nil
	}
	for _, o := range [][2]string{{readiness, begun + part.ID}, {"maintenance-mode", "true"}} {
		if is := cib.Option(options, o[0]); is == o[1] || o[0] == readiness && strings.HasSuffix(is, "-"+part.ID) {
			continue // an interrupted command has written it, and the nodes may have agreed since
		}
		if err := again(ctx, func() error { return from.option(ctx, o[0], o[1]) }); err != nil {
			return fmt.Errorf("cannot enable maintenance mode; run the command again: %w", err)
		}
	}
	say(s, "maintenance mode is on: services keep running, but are not recovered if they fail")
	return nil
}

// startLimit is how long this node's own process may take to start.
const startLimit = time.Minute

// quickEnd is how long the end of maintenance usually takes at most.
const quickEnd = 15 * time.Second

// follow tells how this node's change goes on, and completes it.
func follow(ctx context.Context, s *session.Session, part *Part) error {
	f := folderOf(s)
	from, to := stacks(s, part.Way)
	text := map[course.Stage]string{
		course.Gathering: "waiting until every node is ready and idle",
		course.Leaving:   "stopping " + from.name() + " on all nodes; services keep running",
		course.Entering:  to.name() + " starts",
		course.Reverting: "rolling back: starting " + from.name() + " again",
		course.Alone:     "the other node does not answer: fencing it",
		course.Arrived:   to.name() + " is in charge",
		course.Reverted:  from.name() + " is in charge again",
	}
	var st course.State
	alive, over := time.Now(), time.Time{}
	for {
		if f.busy() {
			alive = time.Now()
		}
		var next course.State
		if _, err := f.read(stateFile, &next); err != nil {
			return err
		}
		if next.Stage != st.Stage && text[next.Stage] != "" {
			say(s, "%s", text[next.Stage])
			over = time.Now().Add(quickEnd)
		}
		if st = next; st.Stage != "" && st.Stage.Over() && !f.busy() {
			break
		}
		if st.Stage.Over() && !over.IsZero() && time.Now().After(over) {
			over = time.Time{}
			if why := obstacle(ctx, inCharge(s, part, st), part, quickEnd); why != "" {
				say(s, "maintenance mode stays on: %s", why)
			}
		}
		if time.Since(alive) > startLimit {
			return session.Fail(api.CodeError, "the process that switches this node has exited. Its log is %s. Run "+
				"the command again to roll back", f.path(logFile))
		}
		select {
		case <-time.After(lookEvery):
		case <-ctx.Done():
			return session.Fail(api.CodeError,
				"interrupted. The nodes continue on their own; run the command again to complete the switch")
		}
	}
	return complete(ctx, s, part, st)
}

// complete makes sure that maintenance is over, and tells how the change has ended.
func complete(ctx context.Context, s *session.Session, part *Part, st course.State) error {
	from, to := stacks(s, part.Way)
	now := inCharge(s, part, st)
	if !concluded(ctx, now, part) {
		if err := conclude(ctx, s, part, st, repeatLimit); err != nil {
			return err
		}
	}
	say(s, "maintenance mode is over: %s looks after the services", now.name())
	if doc, err := now.document(ctx); err == nil && now == to {
		if _, _, missing := formed(doc, part.Nodes, s.Now()); len(missing) > 0 {
			s.Warn("%s has not joined yet. When it is running again, run hcs cluster %s there",
				strings.Join(missing, ", "), part.Way)
		}
	}
	// It watches them again, and its fence devices.
	session.Until(ctx, harmlessLimit, func() bool { return idle(ctx, now) })
	if err := folderOf(s).forget(); err != nil {
		return err
	}
	if s.JSON {
		if err := s.PrintJSON(Result{part.Way, st.Stage, st.Why, part.Places}); err != nil {
			return err
		}
	}
	if now == from {
		return session.Fail(api.CodeError, "the cluster runs %s as before, and its services were not interrupted. "+
			"The switch was rolled back: %s\nFix that, then run the command again. Each node has logged its steps "+
			"in %s.",
			from.name(), strings.TrimSuffix(cmp.Or(st.Why, "it was interrupted"), "."), folderOf(s).path(logFile))
	}
	return nil
}

// concluded reports whether somebody has ended the maintenance of a change.
func concluded(ctx context.Context, x stack, part *Part) bool {
	doc, err := x.document(ctx)
	return err == nil && !strings.HasSuffix(cib.Option(cib.Section(doc, "crm_config"), readiness), "-"+part.ID)
}

// conclude ends maintenance on the stack that is in charge, if it would change nothing. Until then no stack fences a node.
func conclude(ctx context.Context, s *session.Session, part *Part, st course.State, limit time.Duration) error {
	now := inCharge(s, part, st)
	if err := harmless(ctx, s, now, part, limit); err != nil {
		return err
	}
	if _, ours := now.(holdfast); ours && part.WaitForAll != "" {
		if err := again(ctx, func() error { return (holdfast{s}).hcs(ctx, "quorum", "update", part.WaitForAll) }); err != nil {
			return err
		}
	}
	doc, err := now.document(ctx)
	if err != nil {
		return err
	}
	if st.Stage != course.Abandoned { // then the stack has run all the time, and knows
		if err := fenceMissing(ctx, s, now, part, doc); err != nil {
			return err
		}
	}
	for _, o := range [][2]string{{"maintenance-mode", part.Maintenance}, {readiness, ""}} {
		if o[1] == cib.Option(cib.Section(doc, "crm_config"), o[0]) {
			continue
		}
		if err := again(ctx, func() error { return now.option(ctx, o[0], o[1]) }); err != nil {
			return fmt.Errorf("cannot disable maintenance mode; run the command again: %w", err)
		}
	}
	return nil
}

// idle reports whether a stack has nothing to do and does nothing.
func idle(ctx context.Context, x stack) bool {
	doc, err := x.document(ctx)
	if err != nil || len(underWay(doc)) > 0 {
		return false
	}
	plan, err := x.plan(ctx, doc)
	return err == nil && len(plan) == 0
}

// harmlessLimit is how long the new stack may take to find what runs, repeatLimit how long a command looks after that.
const (
	harmlessLimit = 2 * time.Minute
	repeatLimit   = 20 * time.Second
)

// harmless waits until a stack has found every service where it was, and would do nothing without maintenance mode.
func harmless(ctx context.Context, s *session.Session, x stack, part *Part, limit time.Duration) error {
	var last string
	began := time.Now()
	ok := session.Until(ctx, limit, func() bool {
		last = obstacle(ctx, x, part, time.Since(began))
		return last == ""
	})
	if ok {
		say(s, "every service was found where it was, and %s would change nothing", x.name())
		return nil
	}
	return session.Fail(api.CodeUnsafe, "%s is in charge and the services are running, but the cluster stays in "+
		"maintenance: %s\nFix that, then run the command again.", x.name(), last)
}

// freshLimit is how long a node may take to tell that it has come through the change.
const freshLimit = 10 * time.Second

// obstacle says why maintenance cannot end, "" when it can. waited is how long somebody has looked already.
func obstacle(ctx context.Context, x stack, part *Part, waited time.Duration) string {
	if err := x.able(ctx); err != nil {
		return err.Error()
	}
	doc, err := x.document(ctx)
	if err != nil {
		return err.Error()
	}
	now := time.Now()
	lacks, acts, missing := formed(doc, part.Nodes, now)
	if !acts {
		return lacks
	}
	if ops := underWay(doc); len(ops) > 0 {
		return "it is still running " + strings.Join(ops, ", ")
	}
	gone := fresh(doc, part, missing)
	if len(gone) > 0 && waited < freshLimit {
		return strings.Join(gone, ", ") + " has not yet reported that it completed the switch"
	}
	gone = append(gone, missing...)
	if list := moved(elsewhere(part.Places, gone), elsewhere(places(doc, now), gone)); len(list) > 0 {
		return strings.Join(list, "; ")
	}
	plan, err := x.plan(ctx, survey.Awake(doc))
	if err != nil {
		return err.Error()
	}
	for _, n := range missing {
		if part.Guarded && fences(plan, n) {
			if why := unproven(ctx, x, doc, n, part.Addresses[n]); why != "" {
				return why
			}
		}
		if !fences(plan, n) && alive(ctx, part.Addresses[n]) {
			return fmt.Sprintf("%s is not in the cluster, may still run services, and would not be fenced. Run hcs "+
				"cluster %s there, or power it off", n, part.Way)
		}
	}
	if plan = services(doc, plan); len(gone) > 0 { // a lost node has to be fenced, and what it ran started again; both wait for that
		plan = slices.DeleteFunc(plan, func(line string) bool {
			words := strings.Fields(line)
			return slices.Contains([]string{"start", "promote", "recover"}, words[0]) || slices.ContainsFunc(gone, func(n string) bool { return slices.Contains(words, n) })
		})
	}
	if len(plan) > 0 {
		return "it would " + strings.Join(plan, ", ")
	}
	return ""
}
