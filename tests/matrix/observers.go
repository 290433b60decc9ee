package matrix

import (
	"bytes"
	"cmp"
	"fmt"
	"net"
	"net/netip"
	"os"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/tests/lab/power"
	"github.com/holdfast-ha/holdfast/tests/matrix/judge"
)

const (
	addressInterval = 100 * time.Millisecond
	requestTimeout  = time.Second
	// The ports are set in agent.sh.
	listenerPort = 80
	primaryPort  = 81
)

// The failures of a request.
const (
	applicationDown = "the application does not answer"
	primaryDown     = "no primary answers"
)

// startWitness must precede the first start of a service.
func (r *rig) startWitness() {
	listener, err := net.Listen("unix", r.locateShared("witness.sock"))
	r.must(err)
	r.witness.report = r.recordSighting
	r.background.Go(func() {
		if err := power.Answer(r.ctx, listener, r.witness.trackProcess); err != nil {
			r.t.Error(err)
		}
	})
}

func (r *rig) startObservers() {
	r.background.Go(r.watchAddress)
	r.background.Go(r.runClient)
	for _, n := range r.nodes {
		r.background.Go(func() { r.watchStatus(n) })
	}
}

func (r *rig) recordSighting(subject string, nodes []string) {
	r.logf("the %s is on %v", subject, nodes)
	r.withEvidence(func(e *judge.Evidence) {
		e.Sightings = append(e.Sightings, judge.Sighting{At: r.readClock(), Subject: subject, Nodes: nodes})
		if role(subject) == vmRole && !r.isHandingOver.Load() {
			e.VMBoots = append(e.VMBoots, r.readClock())
		}
	})
}

func (r *rig) watchAddress() {
	var last []string
	for r.idle(addressInterval) {
		holders := r.filterAddressHolders(r.lab.Names())
		if len(holders) > 1 { // a second pass rules out that the address moved between two reads
			holders = r.filterAddressHolders(holders)
		}
		if !slices.Equal(holders, last) {
			r.recordSighting("address", holders)
			last = holders
		}
	}
}

// filterAddressHolders returns those nodes whose kernel has the service's address.
func (r *rig) filterAddressHolders(nodes []string) []string {
	entry := fmt.Appendf(nil, "-- %s\n", r.lab.Net.Float(0))
	return slices.DeleteFunc(slices.Clone(nodes), func(name string) bool {
		routes, _ := os.ReadFile(fmt.Sprintf("/proc/%d/net/fib_trie", r.lab.Node(name).PID())) // fails if it is off
		return !bytes.Contains(routes, entry)
	})
}

func (r *rig) runClient() {
	var last string
	for r.idle(pollInterval) {
		request := judge.Request{At: r.readClock(), Failure: r.requestService()}
		r.withEvidence(func(e *judge.Evidence) { e.Requests = append(e.Requests, request) })
		if request.Failure != last {
			r.logf("client: %s", cmp.Or(request.Failure, "the service answers"))
			last = request.Failure
		}
	}
}

// requestService uses the application through its address, the primary and the database. It returns what failed.
func (r *rig) requestService() string {
	if !isAnswering(r.lab.Net.Float(0), listenerPort) {
		return applicationDown
	}
	if !slices.ContainsFunc(r.witness.listHolders(primaryRole), func(name string) bool {
		return isAnswering(r.lab.Node(name).Addr(0), primaryPort)
	}) {
		return primaryDown
	}
	if r.hasVM && len(r.witness.listHolders(vmRole)) == 0 && !r.isHandingOver.Load() {
		return vmDown
	}
	if r.hasDatabase && !r.isCommitting() {
		return databaseDown
	}
	return ""
}

func isAnswering(addr netip.Addr, port uint16) bool {
	conn, err := net.DialTimeout("tcp", netip.AddrPortFrom(addr, port).String(), requestTimeout)
	if err != nil {
		return false
	}
	defer conn.Close()
	conn.SetDeadline(time.Now().Add(requestTimeout))
	_, err = conn.Read(make([]byte, 16))
	return err == nil
}

func (r *rig) measureStreak(since time.Duration) (up bool, span time.Duration) {
	r.withEvidence(func(e *judge.Evidence) { up, span = judge.Streak(e.Requests, since) })
	return up, span
}

// evaluateEvidence judges what has been observed so far.
func (r *rig) evaluateEvidence() (verdict judge.Verdict) {
	outages := r.lab.Outages()
	r.withEvidence(func(e *judge.Evidence) {
		e.Nodes, e.Fences = nil, nil
		for _, n := range r.nodes {
			if !r.lost.has(n) {
				e.Nodes = append(e.Nodes, n.Name)
			}
		}
		for _, o := range outages {
			if _, isCut := r.powerCuts.Load(boot{o.Node, o.Boot}); !isCut {
				e.Fences = append(e.Fences, judge.NodeEvent{At: o.At - r.began, Node: o.Node})
			}
		}
		verdict = judge.Evaluate(*e)
	})
	return verdict
}
