package controller

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/document"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/proposal"
	"github.com/holdfast-ha/holdfast/crmd/store/content"
)

// counting is a DC whose clients raise counters, each from the value that it believes to be there, and a log that is slow to tell what it has done.
type counting struct {
	*world
	log       *content.Content
	submitted []Propose
	results   []Committed
	asked     map[int][2]int // counter and old value, by ticket
	raised    map[[2]int]bool
	// followers are the proposals of a group after its first. They fail with the one before.
	followers map[int]bool
	groups    int
	failed    bool
}

func newCounting(t *testing.T) *counting { return newGroupCounting(t, 0) }

func newGroupCounting(t *testing.T, maxGroup int) *counting {
	c := &counting{world: &world{t: t, now: time.Unix(100000, 0), keys: make(map[string]string)}, asked: make(map[int][2]int), raised: make(map[[2]int]bool)}
	c.maxGroup, c.followers = maxGroup, make(map[int]bool)
	for _, line := range []string{"cluster n1 n1 n2 n3", "options x0=0 x1=0", "raft leader=n1", "view ring=1 members=n1,n2,n3"} {
		c.take(c.verb(strings.Fields(line)))
	}
	c.log = &content.Content{Doc: document.Stored(c.m.cluster.Config)}
	return c
}

func (c *counting) take(out []Output) {
	for _, o := range out {
		switch o := o.(type) {
		case Propose:
			c.submitted = append(c.submitted, o)
		case ProposeGroup:
			c.submitted, c.groups = append(c.submitted, o.Proposals...), c.groups+1
			for _, p := range o.Proposals[1:] {
				c.followers[p.ID] = true
			}
		case Answer:
			if from := c.asked[o.Ticket]; o.Err == nil && c.raised[from] {
				c.t.Fatalf("two clients were told that they have raised x%d from %d", from[0], from[1])
			} else if o.Err == nil {
				c.raised[from] = true
			}
		}
	}
}

func (c *counting) raise(counter int) {
	var from int
	if _, err := fmt.Sscan(cib.Option(cib.Section(c.m.writes.Head(), "crm_config"), fmt.Sprint("x", counter)), &from); err != nil {
		c.t.Fatal(err)
	}
	ticket := len(c.asked) + 1
	c.asked[ticket] = [2]int{counter, from}
	c.take(c.m.Step(c.now, CIBCommand{Ticket: ticket, Command: cib.Command{Op: cib.OpReplace, XPath: fmt.Sprintf("//nvpair[@name='x%d'][@value='%d']", counter, from),
		Input: cibxml.New("nvpair", "id", fmt.Sprint("o-x", counter), "name", fmt.Sprint("x", counter), "value", fmt.Sprint(from+1))}}))
}

// commit applies the oldest proposal as every node does.
func (c *counting) commit() Committed {
	p := c.submitted[0]
	c.submitted = c.submitted[1:]
	if c.followers[p.ID] && c.failed {
		return Committed{ID: p.ID, Err: content.ErrStale}
	}
	diff := cib.Diff(p.Old, p.New, cib.DiffOptions{AttributeOrder: true})
	var err error
	c.log, err = c.log.Apply(c.log.Index+1, content.Patch{Base: content.Version(p.Old), Version: content.Version(p.New), Diff: diff.XML().Compact()}, content.ApplyPatch)
	c.failed = err != nil
	return Committed{ID: p.ID, Err: err}
}

// The log knows a patch's base by its version. A DC that has lost count of its proposals makes a second configuration with the same version, and what
// it builds on that one must not be applied to the first.
func TestWrite_IsAppliedOnlyToWhatItWasJudgedBy(t *testing.T) {
	raised, groups := 0, 0
	for seed := range uint64(200) {
		c, random := newGroupCounting(t, int(seed%2)*8), rand.New(rand.NewPCG(seed, 0))
		for ring := 2; ring < 100; ring += 2 {
			switch step := random.IntN(10); {
			case step < 4:
				c.raise(random.IntN(2))
			case step < 6 && len(c.submitted) > 0:
				c.results = append(c.results, c.commit())
			case step < 8 && len(c.results) > 0:
				result := c.results[0]
				if c.results = c.results[1:]; random.IntN(5) == 0 {
					result.Err = errors.New("the leader has changed")
				} else {
					c.take(c.m.Step(c.now, ConfigChanged{c.log.Doc}))
				}
				c.take(c.m.Step(c.now, result))
			case step == 9:
				c.take(c.verb(strings.Fields(fmt.Sprintf("view ring=%d members=n1 lost=n2,n3 quorate=no", ring))))
				c.take(c.verb(strings.Fields(fmt.Sprintf("view ring=%d members=n1,n2,n3", ring+1))))
			}
		}
		raised, groups = raised+len(c.raised), groups+c.groups
	}
	if raised < 200 || groups < 50 {
		t.Errorf("only %d writes were acknowledged, with %d groups", raised, groups)
	}
}

// The first write may be committed, and may have been read on another node. The second one, which takes it back, only seems to change nothing.
func TestWrite_IsNotAcknowledgedUnmadeWhileAnEarlierOneIsInDoubt(t *testing.T) {
	c := newCounting(t)
	c.raise(0)
	c.verb(strings.Fields("view ring=2 members=n1 lost=n2,n3 quorate=no"))
	c.verb(strings.Fields("view ring=3 members=n1,n2,n3"))
	out := c.verb(strings.Fields(`cib modify crm_config <nvpair id="o-x0" name="x0" value="0"/>`))
	out = append(out, c.m.Step(c.now, c.commit())...)
	if !slices.ContainsFunc(out, func(o Output) bool {
		a, ok := o.(Answer)
		return ok && a.Ticket == 9 && errors.As(a.Err, new(Temporary))
	}) {
		t.Errorf("the second write is not to be repeated: %v", out)
	}
}

func TestWrite_IsRefusedWhenTooManyWait(t *testing.T) {
	c := newCounting(t)
	for len(c.m.writes.ListQueued()) < proposal.MaxQueued {
		c.raise(0)
	}
	refused := func() bool {
		out := c.verb([]string{"property", "maintenance-mode", "true"})
		return slices.ContainsFunc(out, func(o Output) bool { a, ok := o.(Answer); return ok && errors.Is(a.Err, proposal.ErrBusy) })
	}
	if !refused() {
		t.Error("one more write is taken")
	}
	c.take(c.m.Step(c.now, c.commit()))
	if refused() {
		t.Error("a write is refused although there is room again")
	}
}

// A script that goes on as soon as the lost node counts as fenced comes while the survivor starts the log anew.
func TestWrite_IsToBeRepeatedOnceTheLastVoterIsFenced(t *testing.T) {
	w := &world{t: t, now: time.Unix(100000, 0), keys: make(map[string]string)}
	temporary := func(lines ...string) bool {
		for _, line := range lines {
			for _, o := range w.verb(strings.Fields(line)) {
				w.describe(o) // notes the id of the fence
			}
		}
		for _, o := range w.verb([]string{"property", "maintenance-mode", "true"}) {
			if a, ok := o.(Answer); ok && a.Err != nil {
				return errors.As(a.Err, new(Temporary))
			}
		}
		t.Fatal("an acting DC does not refuse a write")
		return false
	}
	if temporary("cluster n2 n1 n2", "raft leader=n1", "view ring=1 members=n1,n2", "view ring=2 members=n2 lost=n1", "enlisted n2", "planned stonith:@n1") {
		t.Error("a write waits for a fence, which may take minutes")
	}
	if !temporary("fence-done n1 ok") {
		t.Error("a write is refused for good, a moment before it could be made")
	}
}
