package adopt

import (
	"context"
	"fmt"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/cib/value"
	"github.com/holdfast-ha/holdfast/hcs/adopt/course"
)

// The nodes' common word is the property readiness of the stack that runs: one of these before the id of the change. The property ends when the change is
// completed.
const (
	begun   = "begun-"   // the nodes gather
	agreed  = "agreed-"  // all were ready: they leave the old stack
	arrived = "arrived-" // they stay with the new one
	goBack  = "back-"    // they stay with the old one
)

// word reads the nodes' common word for a stage. of tells whether the property is that of this change.
func word(doc *cibxml.Element, stage course.Stage, id string) (w course.Word, of bool) {
	value := cib.Option(cib.Section(doc, "crm_config"), readiness)
	switch value {
	case begun + id:
		return course.Open, true
	case agreed + id:
		if stage == course.Gathering {
			return course.On, true
		}
		return course.Open, true
	case arrived + id:
		return course.On, true
	case goBack + id:
		return course.Back, true
	}
	return course.Open, false
}

// write writes the common word if none stands there yet. The stack changes only the property that still has the value from which it starts, so that of
// two nodes with different opinions one is too late.
func (k *keeper) write(ctx context.Context, do course.Action) error {
	x, from, to := k.from, begun, agreed
	if k.stage == course.Entering {
		x, from, to = k.to, agreed, arrived
	}
	if do == course.Refuse {
		to = goBack
	}
	doc, err := x.document(ctx)
	if err != nil {
		return err
	}
	for set := range cib.Section(doc, "crm_config").Tags("cluster_property_set") {
		for nv := range set.Tags("nvpair") {
			if nv.Get("name") == readiness && nv.Get("value") == from+k.part.ID {
				return x.swap(ctx, fmt.Sprintf("//crm_config//nvpair[@id='%s' and @value='%s']", nv.ID(), from+k.part.ID), nv.WithAttr("value", to+k.part.ID).String())
			}
		}
	}
	return nil
}

// look sees whether what a stage waits for has come.
func (k *keeper) look(ctx context.Context, stage course.Stage) course.Sight {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), peerTimeout)
	defer cancel()
	see := k.sight(ctx, stage)
	if (stage == course.Leaving || stage == course.Entering) && !see.Holds && see.Failed == "" {
		see.Failed = k.hear(ctx)
	}
	return see
}

func (k *keeper) sight(ctx context.Context, stage course.Stage) (see course.Sight) {
	if k.trouble != nil {
		see.Failed = k.trouble.Error()
		return see
	}
	if stage == course.Leaving {
		var err error
		see.Lacks, err = k.from.quiet(ctx)
		if see.Holds = err == nil && see.Lacks == ""; err != nil {
			see.Lacks = err.Error()
		}
		return see
	}
	if stage == course.Gathering && k.superseded() {
		return course.Sight{Word: course.Back, Failed: "another switch was started"}
	}
	now := k.from
	if stage == course.Entering {
		now = k.to
	}
	doc, err := now.document(ctx)
	if err != nil {
		see.Lacks = err.Error()
		if stage == course.Entering { // the node that has the configuration may be the dead one
			others := slices.DeleteFunc(slices.Clone(k.part.Nodes), func(n string) bool { return n == k.part.Node })
			if dead := k.signs.dead(ctx, others); len(dead) > 0 {
				see.Dead, see.Lacks = true, silence(dead)
			}
		}
		return see
	}
	lacks, acts, missing := formed(doc, k.part.Nodes, time.Now())
	unable := now.able(ctx)
	if see.Lacks = lacks; lacks == "" && unable != nil {
		see.Lacks = unable.Error()
	}
	dead := k.signs.dead(ctx, missing)
	if see.Dead, see.Silent = len(dead) > 0, len(dead) > 0 && len(dead) == len(missing); see.Dead {
		see.Lacks = silence(dead)
	}
	var of bool
	see.Word, of = word(doc, stage, k.part.ID)
	member := acts && !slices.Contains(missing, k.part.Node)
	switch stage {
	case course.Gathering:
		see.Acts = acts && of
		if k.begun && !of && member { // the change has been completed without this node, which nobody does after an agreement
			see.Word = course.Back
		}
		k.begun = k.begun || of
		if len(missing) > 0 {
			see.Failed = strings.Join(missing, ", ") + " has left the cluster"
			return see
		}
		if late := unready(doc, k.part.Nodes, k.part.ID); len(late) > 0 {
			see.Lacks = strings.Join(late, ", ") + " is not ready"
			return see
		}
		if see.Lacks == "" {
			see.Lacks = k.busy(doc, of)
		}
		see.Holds = see.Lacks == ""
	case course.Entering:
		if !of && member { // the others have completed the change
			see.Word = course.On
		}
		see.Acts, see.Holds = acts, see.Lacks == ""
	case course.Reverting, course.Alone:
		see.Acts, see.Holds = acts, see.Lacks == ""
		see.Waits = len(k.part.Nodes) == 2 && !acts && len(missing) == 1 && missing[0] != k.part.Node
	}
	return see
}

// restTime is how long a stack in maintenance has to be idle before it may end.
const restTime = time.Second

// busy says what keeps the old stack from ending, although every node is ready.
func (k *keeper) busy(doc *cibxml.Element, begun bool) string {
	why := ""
	if on, err := value.Bool(cib.Option(cib.Section(doc, "crm_config"), "maintenance-mode")); !begun || err != nil || !on {
		why = "the command has not started the switch"
	} else if ops := underWay(doc); len(ops) > 0 {
		why = k.from.name() + " is not idle: " + strings.Join(ops, ", ")
	}
	if why != "" {
		k.idle = time.Time{}
		return why
	}
	if k.idle.IsZero() {
		k.idle = time.Now()
	}
	if time.Since(k.idle) < restTime {
		return k.from.name() + " has just become idle"
	}
	return ""
}

func (k *keeper) formed(ctx context.Context, x stack) (lacks string, acts bool, missing []string, err error) {
	doc, err := x.document(ctx)
	if err != nil {
		return "", false, nil, err
	}
	lacks, acts, missing = formed(doc, k.part.Nodes, time.Now())
	return lacks, acts, missing, nil
}

// signs are those of life that a node gives on its network. A node whose stack has ended answers a ping, and may run services.
type signs struct {
	part *Part
	// heard tells which nodes have answered once: a firewall may keep others from it. silent is since when a node does not.
	heard  map[string]bool
	silent map[string]time.Time
}

// Times without an answer after which a node counts as dead. Two nodes that do not hear each other have different ones, so that only one is fenced.
const (
	silentLimit = 8 * time.Second
	deafLimit   = time.Minute
	apart       = 5 * time.Second
)

// dead are those of the missing nodes that have given no sign of life for a while.
func (s *signs) dead(ctx context.Context, missing []string) (dead []string) {
	ask := missing
	if s.heard == nil {
		s.silent, s.heard = map[string]time.Time{}, map[string]bool{}
		ask = s.part.Nodes // once all of them, to know who answers at all
	}
	answers := make([]bool, len(ask))
	var asking sync.WaitGroup
	for i, n := range ask {
		asking.Go(func() { answers[i] = n == s.part.Node || alive(ctx, s.part.Addresses[n]) })
	}
	asking.Wait()
	for i, n := range ask {
		s.heard[n] = s.heard[n] || answers[i]
		if answers[i] {
			delete(s.silent, n)
		}
	}
	for _, n := range s.part.Nodes {
		limit := silentLimit + apart*time.Duration(slices.Index(s.part.Nodes, s.part.Node))
		if !s.heard[n] {
			limit = deafLimit
		}
		since, silent := s.silent[n]
		switch {
		case !slices.Contains(missing, n):
			delete(s.silent, n)
		case silent && time.Since(since) > limit:
			dead = append(dead, n)
		case !silent && !answers[slices.Index(ask, n)]:
			s.silent[n] = time.Now()
		}
	}
	return dead
}

// silence is what is said of dead nodes.
func silence(dead []string) string {
	return strings.Join(dead, ", ") + " has lost power or its network: it does not answer a ping"
}

// alive reports whether one of a node's addresses answers.
func alive(ctx context.Context, addresses []string) bool {
	return slices.ContainsFunc(addresses, func(a string) bool {
		return exec.CommandContext(ctx, "ping", "-n", "-c", "1", "-W", "1", a).Run() == nil
	})
}
