package chaos

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/anishathalye/porcupine"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/internal/ipc"
	"github.com/holdfast-ha/holdfast/tests/lab"
	"github.com/holdfast-ha/holdfast/tests/lab/holdfast"
)

// writers change settings of the cluster, each from the value that they have read to one that nobody has used before.
type writers struct {
	w    *world
	stop context.CancelFunc
	all  sync.WaitGroup
	mu   sync.Mutex
	done []porcupine.Operation
	// answers are those to all changes, also to the refused ones.
	answers []answer
}

const (
	writerCount = 4
	settings    = 2
)

// swap is a change of a setting. Its output is true when that was acknowledged, nil when nobody knows what became of it.
type swap struct {
	setting  int
	from, to string
}

func name(setting int) string { return fmt.Sprintf("mark-%d", setting) }

func (w *world) write() *writers {
	xml := ""
	for i := range settings {
		xml += fmt.Sprintf(`<nvpair id="%[1]s" name="%[1]s" value="first"/>`, name(i))
	}
	w.Modify("crm_config", `<crm_config><cluster_property_set id="cib-bootstrap-options">`+xml+`</cluster_property_set></crm_config>`)
	ctx, stop := context.WithCancel(w.Ctx)
	x := &writers{w: w, stop: stop}
	for i := range writerCount {
		x.all.Go(func() { x.run(ctx, i) })
	}
	w.T.Cleanup(func() { stop(); x.all.Wait() })
	return x
}

func (x *writers) run(ctx context.Context, writer int) {
	nodes := x.w.Nodes()
	for i := 0; ctx.Err() == nil; i++ {
		s := swap{setting: i % settings, to: fmt.Sprintf("%d-%d", writer, i)}
		var err error
		if s.from, err = read(ctx, nodes[(writer+i)%len(nodes)], s.setting); err == nil {
			x.change(ctx, nodes[i%len(nodes)], writer, s)
		}
		select {
		case <-ctx.Done():
		case <-time.After(100 * time.Millisecond):
		}
	}
}

func read(ctx context.Context, n *lab.Node, setting int) (string, error) {
	reply, err := holdfast.CIB(ctx, n, api.CIBRequest{Op: "query", XPath: fmt.Sprintf("//nvpair[@id='%s']", name(setting)), Local: true})
	if err != nil {
		return "", err
	}
	nv, err := cibxml.Parse(reply.XML)
	return nv.Get("value"), err
}

// change notes what is known of the result. Who gets no answer does not know whether the change was made, now or later.
func (x *writers) change(ctx context.Context, n *lab.Node, writer int, s swap) {
	op := porcupine.Operation{ClientId: writer, Input: s, Call: time.Now().UnixNano()}
	_, err := holdfast.CIB(ctx, n, api.CIBRequest{Op: "replace", XPath: fmt.Sprintf("//nvpair[@id='%s'][@value='%s']", name(s.setting), s.from),
		Input: fmt.Sprintf(`<nvpair id="%[1]s" name="%[1]s" value="%[2]s"/>`, name(s.setting), s.to)})
	op.Return = time.Now().UnixNano()
	x.mu.Lock()
	defer x.mu.Unlock()
	x.answers = append(x.answers, answer{s, n.Name, time.Unix(0, op.Call), time.Unix(0, op.Return), err})
	var refused *ipc.Error
	switch {
	case err == nil:
		op.Output = true
	case errors.As(err, &refused) && refused.Code == api.CodeNoSuchObject:
		return // the setting has another value, or had one that a DC knows which is about to be deposed
	}
	x.done = append(x.done, op)
}

// check stops the writers, and looks for an order of their changes that explains all answers and what every node has in the end.
func (x *writers) check() {
	t := x.w.T
	t.Helper()
	x.stop()
	x.all.Wait()
	x.w.Idle()
	now := time.Now().UnixNano()
	for i := range settings {
		last := ""
		x.w.Until("every node has the same", func(ctx context.Context) (bool, error) {
			var values []string
			for _, n := range x.w.Nodes() {
				value, err := read(ctx, n, i)
				if err != nil {
					return false, err
				}
				values = append(values, value)
			}
			last = values[0]
			return len(slices.Compact(values)) == 1, fmt.Errorf("%q", values)
		})
		// To swap a value for itself is to find it.
		x.done = append(x.done, porcupine.Operation{ClientId: writerCount, Input: swap{i, last, last}, Call: now, Output: true, Return: now + 1})
	}
	history := made(x.done)
	if result := porcupine.CheckOperationsTimeout(model, history, time.Minute); result != porcupine.Ok {
		t.Errorf("the answers to %d changes contradict each other (%s); first look at these:\n%s", len(history), result, strings.Join(suspects(history, x.answers), "\n"))
		return
	}
	t.Logf("%d changes were made, and there is an order of them that explains every answer", len(history))
}

// answer is what a client was told.
type answer struct {
	swap
	node        string
	asked, told time.Time
	err         error
}

func (a answer) String() string {
	const clock = "15:04:05.000"
	return fmt.Sprintf("%s from %s to %s, asked of %s at %s, answered at %s: %v", name(a.setting), a.from, a.to, a.node, a.asked.Format(clock), a.told.Format(clock), a.err)
}

// suspects picks out of thousands of answers those to changes that were made from the same value, and to changes that were refused and whose value was found.
func suspects(history []porcupine.Operation, answers []answer) (out []string) {
	made, found := map[swap]bool{}, map[swap]int{}
	for _, op := range history {
		s := op.Input.(swap)
		made[s] = true
		found[swap{setting: s.setting, from: s.from}]++
	}
	for _, a := range answers {
		switch {
		case made[a.swap] && found[swap{setting: a.setting, from: a.from}] > 1:
			out = append(out, "made, as another one from that value was: "+a.String())
		case !made[a.swap] && found[swap{setting: a.setting, from: a.to}] > 0:
			out = append(out, "refused, but made: "+a.String())
		}
	}
	return out
}

// made leaves out the changes without an answer whose value nobody has found, because they need not have been made. The others were made before
// somebody found it.
func made(done []porcupine.Operation) (history []porcupine.Operation) {
	open := map[swap]porcupine.Operation{} // by what they have written
	var found []porcupine.Operation
	for _, op := range done {
		if s := op.Input.(swap); op.Output == nil {
			open[swap{setting: s.setting, to: s.to}] = op
		} else {
			found = append(found, op)
		}
	}
	for len(found) > 0 {
		op := found[0]
		found, history = found[1:], append(history, op)
		s := op.Input.(swap)
		key := swap{setting: s.setting, to: s.from}
		if before, ok := open[key]; ok {
			delete(open, key)
			before.Output, before.Return = true, max(op.Return, before.Call)
			found = append(found, before)
		}
	}
	return history
}

var model = porcupine.Model{
	Partition: func(history []porcupine.Operation) [][]porcupine.Operation {
		parts := make([][]porcupine.Operation, settings)
		for _, op := range history {
			i := op.Input.(swap).setting
			parts[i] = append(parts[i], op)
		}
		return parts
	},
	Init: func() any { return "first" },
	Step: func(state, input, _ any) (bool, any) {
		s := input.(swap)
		return state == s.from, s.to
	},
}
