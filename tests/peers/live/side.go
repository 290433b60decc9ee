package live

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/tests/lab"
	"github.com/holdfast-ha/holdfast/tests/lab/holdfast"
	"github.com/holdfast-ha/holdfast/tests/lab/journal"
	"github.com/holdfast-ha/holdfast/tests/lab/pacemaker"
	"github.com/holdfast-ha/holdfast/tests/lab/power"
)

// nodes are those of both clusters.
var nodes = []string{"n1", "n2", "n3"}

const (
	commandTimeout = 2 * time.Minute
	settleTimeout  = 3 * time.Minute
	// token is long, because two clusters and much else may share the machine; a node that only seems to be lost would be fenced.
	token = 3000
	// quiet is how long a state has to last.
	quiet = time.Second
	// abandoned is how long a node stays off that nobody has fenced.
	abandoned = 25 * time.Second
)

// boot lets a fenced node come back later than the cluster has seen it go, as machines do, and gives it what stands in for systemd.
const boot = `[ "$(cat /run/lab-boot)" = 1 ] || sleep 10
if command -v dbus-daemon >/dev/null; then
	lab-systemd &
	until [ -e /run/dbus/system_bus_socket ]; do sleep 0.1; done
	for i in $(seq 40); do : >/run/systemd/system/s$i.service; done
fi`

// side is one of the two clusters.
type side struct {
	name string
	*lab.Cluster
	read int64                // offset of the calls that have not been read yet
	gone map[string]int       // nodes that are not meant to be up, and which boot that is about
	off  map[string]time.Time // since when a node is off that is meant to be on
	// runs has the boot of each node in which its stack has answered. A node that was fenced may be back before anybody has missed it.
	runs map[string]int
	seen struct { // the last look
		cib   string
		state state
	}
}

// begin makes both clusters and waits until they have formed. The caller ends them.
func begin(ctx context.Context, log *slog.Logger) (sides [2]*side, err error) {
	options := lab.Options{Nodes: len(nodes), Log: log}
	starts := [2]func() (*side, error){
		func() (*side, error) {
			c, err := pacemaker.New(pacemaker.Options{Options: options, Token: token, Before: boot})
			if err != nil {
				return nil, err
			}
			return &side{name: "pacemaker", Cluster: c.Cluster}, c.PowerOnAll(ctx)
		},
		func() (*side, error) {
			c, err := holdfast.New(holdfast.Options{Options: options, Totem: fmt.Sprintf("token = %d", token), Before: boot})
			if err != nil {
				return nil, err
			}
			return &side{name: "holdfast", Cluster: c.Cluster}, c.PowerOnAll(ctx)
		},
	}
	err = both(func(i int) error {
		s, err := starts[i]()
		sides[i] = s
		if err == nil {
			s.gone, s.off, s.runs = map[string]int{}, map[string]time.Time{}, map[string]int{}
			_, _, err = s.settle(ctx)
		}
		if err == nil && i == 0 {
			err = s.inOrder(ctx)
		}
		return err
	})
	return sides, err
}

// inOrder sorts the nodes in the status section, which Pacemaker has in the order in which they were heard of. On that hangs which
// instances of a clone change places.
func (s *side) inOrder(ctx context.Context) error {
	text, err := s.up()[0].Exec(ctx, "cibadmin", "-Q", "-o", "status")
	if err != nil {
		return err
	}
	status, err := cibxml.Parse(text)
	if err != nil {
		return err
	}
	slices.SortFunc(status.Children, func(a, b *cibxml.Element) int { return strings.Compare(a.ID(), b.ID()) })
	if _, err = s.up()[0].Exec(ctx, "cibadmin", "-R", "-o", "status", "-X", status.Compact()); err == nil {
		_, _, err = s.settle(ctx)
	}
	return err
}

// both does something with the two sides at once.
func both(do func(i int) error) error {
	second := make(chan error, 1)
	go func() { second <- do(1) }()
	return errors.Join(do(0), <-second)
}

func (s *side) end() error {
	if s == nil {
		return nil
	}
	return s.Close()
}

// away tells whether a node is not meant to be up. One that was only stopped is again when it has been fenced since.
func (s *side) away(n *lab.Node) bool {
	boot, ok := s.gone[n.Name]
	return ok && boot == n.Boot()
}

// up are the nodes on which commands can run.
func (s *side) up() []*lab.Node {
	var all []*lab.Node
	for _, n := range s.Nodes() {
		if n.Powered() && !s.away(n) {
			all = append(all, n)
		}
	}
	return all
}

// result is what a step answered.
type result struct {
	codes  []int // exit statuses, each once
	output string
	// minority is set if the stack ran on at most half of the nodes when the step began or ended. The lab knows this
	// without asking the cluster.
	minority bool
}

// inMinority reports whether the stack runs on at most half of the nodes.
func (s *side) inMinority() bool {
	running := 0
	for _, n := range s.up() {
		if s.runs[n.Name] == n.Boot() {
			running++
		}
	}
	return 2*running <= len(nodes)
}

// do carries a step out.
func (s *side) do(ctx context.Context, step Step) (result, error) {
	ctx, cancel := context.WithTimeout(ctx, commandTimeout)
	defer cancel()
	if verb, name := step.verb(); verb != "" {
		return s.machine(ctx, verb, s.Node(name))
	}
	where := s.up()
	switch step.Where {
	case All:
	case Any:
		where = where[:min(1, len(where))]
	default:
		where = []*lab.Node{s.Node(step.Where)}
	}
	codes, said, errs := make([]int, len(where)), make([]string, len(where)), make([]error, len(where))
	minority := s.inMinority()
	var all sync.WaitGroup
	for i, n := range where { // at once: what takes a service away must not take away its recovery too
		all.Go(func() {
			one, err := n.Run(ctx, "sh", "-c", step.What)
			if errors.Is(err, lab.ErrOff) {
				one.Code, err = 125, nil
			}
			codes[i], said[i] = one.Code, strings.TrimSpace(one.Stdout+one.Stderr)
			if err != nil {
				errs[i] = fmt.Errorf("%s: %s: %w", s.name, step, err)
			}
		})
	}
	all.Wait()
	slices.Sort(codes)
	minority = minority || s.inMinority()
	return result{codes: slices.Compact(codes), output: strings.Join(said, "\n"), minority: minority}, errors.Join(errs...)
}

// machine does to a node what the verb says.
func (s *side) machine(ctx context.Context, verb string, n *lab.Node) (result, error) {
	if verb == "on" {
		s.Power.Behave(n.Name, power.Behaviour{})
		delete(s.gone, n.Name)
		return result{}, n.PowerOn(ctx)
	}
	if verb == "keepoff" {
		s.Power.Behave(n.Name, power.Behaviour{KeepOff: true})
		s.gone[n.Name] = n.Boot()
	}
	if verb == "off" || verb == "keepoff" {
		return result{}, n.PowerOff()
	}
	var all result
	for _, part := range map[string][]string{"restart": {"stop", "start"}, "stop": {"stop"}, "start": {"start"}}[verb] {
		r, err := n.Run(ctx, "lab-stack", part)
		if err != nil {
			return answer(r.Code, r.Stdout+r.Stderr), fmt.Errorf("%s: %s %s: %w", s.name, verb, n.Name, err)
		}
		if delete(s.gone, n.Name); part == "stop" {
			s.gone[n.Name] = n.Boot()
		}
		all = answer(r.Code, r.Stdout+r.Stderr)
	}
	return all, nil
}

// answer is what one command answered.
func answer(code int, output string) result { return result{codes: []int{code}, output: output} }

// revive switches on what is off although nobody has said so, when the cluster has not fenced it for a while.
func (s *side) revive(ctx context.Context) error {
	for _, n := range s.Nodes() {
		switch {
		case n.Powered() || s.away(n):
			delete(s.off, n.Name)
		case s.off[n.Name].IsZero():
			s.off[n.Name] = time.Now()
		case time.Since(s.off[n.Name]) > abandoned:
			if err := n.PowerOn(ctx); err != nil {
				return err
			}
		}
	}
	return nil
}

// calls is what the agents have written since the last time.
func (s *side) calls() ([]journal.Call, error) {
	calls, next, err := s.Calls(s.read)
	s.read = next
	return calls, err
}

// unsettled is what is odd about a side that never comes to rest.
const unsettled = "it does not settle"

// settle waits until nothing changes any more. odd tells what was wrong with the way there.
func (s *side) settle(ctx context.Context) (now state, odd string, err error) {
	ctx, cancel := context.WithTimeout(ctx, settleTimeout)
	defer cancel()
	tick := time.NewTicker(quiet)
	defer tick.Stop()
	var last, waited *state
	returned := false // a node that was away is back, at a time of its own
	for {
		if err := s.revive(ctx); err != nil {
			return now, "", err
		}
		if up := s.up(); waited == nil && len(up) > 0 {
			if _, err := up[0].Run(ctx, "crm_resource", "--wait", "--timeout=60"); err != nil && ctx.Err() != nil {
				return state{fenced: s.fenced()}, unsettled, nil
			}
		}
		found, ok := s.look(ctx)
		if ok && !(s.answers(ctx) && s.complete(found)) {
			returned = true
		} else if ok {
			found.fenced = s.fenced()
			if waited == nil {
				waited = &found
			}
			if last != nil && last.equal(found) && s.idle(ctx, found.dc) && s.still(ctx, found) {
				if early := changed(settled(waited.where), settled(found.where)); len(early) > 0 && !returned {
					odd = fmt.Sprintf("crm_resource --wait ended before %s did", strings.Join(early, " "))
				}
				return found, odd, nil
			}
			last, now = &found, found
		}
		select {
		case <-tick.C:
		case <-ctx.Done():
			return now, unsettled, nil
		}
	}
}

// settled is where resources are, whatever their monitors say.
func settled(where map[string]string) map[string]string {
	out := map[string]string{}
	for id, at := range where {
		out[id] = strings.NewReplacer(" failure_ignored", "", " failed", "").Replace(at)
	}
	return out
}

// fenced is how often the power switch was asked to end a node. The cluster's own history is on the nodes, and comes late to one
// that was fenced.
func (s *side) fenced() map[string]string {
	count := map[string]int{}
	for _, e := range s.Power.Events() {
		if e.Verb != "on" {
			count[e.Target+" "+e.Verb+" "+e.Answer]++
		}
	}
	out := map[string]string{}
	for what, n := range count {
		out[what] = fmt.Sprintf("%d times", n)
	}
	return out
}

// answers reports whether the stack runs on each node that is on.
func (s *side) answers(ctx context.Context) bool {
	for _, n := range s.up() {
		if boot := n.Boot(); s.runs[n.Name] != boot {
			if _, err := n.Exec(ctx, "crmadmin", "-S", n.Name); err != nil {
				return false
			}
			s.runs[n.Name] = boot
		}
	}
	return true
}

// complete tells whether the cluster has seen which nodes are up.
func (s *side) complete(now state) bool {
	for _, n := range s.Nodes() {
		online := strings.HasPrefix(now.nodes[n.Name], "online")
		if s.away(n) == online || online && !n.Powered() {
			return false
		}
	}
	return slices.ContainsFunc(s.up(), func(n *lab.Node) bool { return n.Name == now.dc })
}

// idle tells whether the DC has nothing to do.
func (s *side) idle(ctx context.Context, dc string) bool {
	said, err := s.Node(dc).Exec(ctx, "crmadmin", "-S", dc)
	return err == nil && strings.Contains(said, "S_IDLE")
}

// still tells whether a state holds. On a busy machine a transition can begin and end between a look and the question whether the DC is idle.
func (s *side) still(ctx context.Context, was state) bool {
	now, ok := s.look(ctx)
	now.fenced = s.fenced()
	return ok && was.equal(now)
}
