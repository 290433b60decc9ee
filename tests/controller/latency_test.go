package controller_test

import (
	"math/rand/v2"
	"slices"
	"time"

	"pgregory.net/rapid"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/lrm"
	"github.com/holdfast-ha/holdfast/cib/metadata"
	"github.com/holdfast-ha/holdfast/crmd/controller"
	"github.com/holdfast-ha/holdfast/crmd/executor/opqueue"
	"github.com/holdfast-ha/holdfast/crmd/worker"
)

// slowCluster is a simulation in which actions, results, plans and agents all take a random time, so that messages
// cross. Each connection keeps its order, and the nodes have the real operation queue.
type slowCluster struct {
	*simulation
	random *rand.Rand
	nodes  map[string]*slowNode
	timers []simulatedTimer
	// busy has the connections with a message in transit, and the scheduler while it runs.
	busy map[string]bool
	// durations are the least times that tasks and the scheduler take.
	durations map[string]time.Duration
	// slowStarts are added to that, by resource.
	slowStarts map[string]time.Duration
	// beginAgent starts an operation, and returns the function that ends it.
	beginAgent func(node string, op opqueue.Op) func() opqueue.Outcome
	// powerOff ends everything that runs on a node.
	powerOff func(node string)
	// checkDrained is called when a node leaves cleanly.
	checkDrained func(node string)
	// lost is the node that has left the membership, until it has been fenced and has booted.
	lost api.Member
	// downtime is how long a fenced node takes to boot.
	downtime time.Duration
	// mayFence are the nodes on which a stop has failed.
	mayFence map[string]bool
	// leaving is the node that is shutting down, until it has booted.
	leaving string
	hasLeft bool
	// fencingFailsUntil is the end of an outage of the fence device.
	fencingFailsUntil time.Time
}

type slowNode struct {
	queue *opqueue.Queue
}

func newSlowNode() *slowNode { return &slowNode{&opqueue.Queue{}} }

type simulatedTimer struct {
	at   time.Time
	fire func()
}

func newSlowCluster(t rapid.TB, seed uint64) *slowCluster {
	c := &slowCluster{simulation: simulate(t, noResources), random: rand.New(rand.NewPCG(seed, 0)),
		nodes: map[string]*slowNode{}, busy: map[string]bool{}, mayFence: map[string]bool{},
		durations: map[string]time.Duration{}}
	c.thinks, c.holds = true, func(string, api.Order) bool { return true }
	for _, name := range hypervisorNames {
		c.nodes[name] = newSlowNode()
	}
	return c
}

// drawLatency is mostly short, and sometimes longer than an aborted transition waits.
func (c *slowCluster) drawLatency() time.Duration {
	limits := []int{5, 5, 5, 5, 50, 50, 500, 3000}
	return time.Duration(1+c.random.IntN(limits[c.random.IntN(len(limits))])) * time.Millisecond
}

func (c *slowCluster) delay(atLeast time.Duration, fire func()) {
	c.timers = append(c.timers, simulatedTimer{c.now.Add(atLeast + c.drawLatency()), fire})
	slices.SortStableFunc(c.timers, func(a, b simulatedTimer) int { return a.at.Compare(b.at) })
}

// occupy delays a message, unless its channel is busy with an earlier one.
func (c *slowCluster) occupy(channel string, deliver func()) {
	if !c.busy[channel] {
		c.busy[channel] = true
		c.delay(c.durations[channel], func() {
			delete(c.busy, channel)
			deliver()
		})
	}
}

// run lets time pass.
func (c *slowCluster) run(d time.Duration) { c.runUntil(d, func() bool { return false }) }

func (c *slowCluster) runUntil(limit time.Duration, isDone func() bool) {
	for until := c.now.Add(limit); c.now.Before(until) && !isDone(); {
		c.sendMessages()
		deadlines := []time.Time{until, c.m.Deadline()}
		for _, n := range c.nodes {
			deadlines = append(deadlines, n.queue.Deadline())
		}
		if len(c.timers) > 0 {
			deadlines = append(deadlines, c.timers[0].at)
		}
		deadlines = slices.DeleteFunc(deadlines, time.Time.IsZero)
		if next := slices.MinFunc(deadlines, time.Time.Compare); next.After(c.now) {
			c.now = next
		}
		c.step(controller.Wake{})
		for _, node := range hypervisorNames {
			c.execute(node, opqueue.Wake{})
		}
		if len(c.timers) > 0 && !c.timers[0].at.After(c.now) {
			due := c.timers[0]
			c.timers = c.timers[1:]
			due.fire()
		}
	}
}

func (c *slowCluster) sendMessages() {
	if c.plan != nil {
		c.occupy("scheduler", c.decide)
	}
	if len(c.fences) > 0 {
		c.occupy("fenced", c.fence)
	}
	for _, member := range c.view.Members {
		node := member.Name
		if c.findAction(node) >= 0 {
			c.occupy("to "+node, func() { c.deliverAction(node) })
		}
		if w := c.workers[node]; !c.busy["from "+node] {
			if up, dc := w.Unsent(), c.m; len(up.Updates) > 0 {
				c.occupy("from "+node, func() {
					if dc == c.m && dc.Takes(node, up.Session) {
						w.Sent(up.Updates[len(up.Updates)-1].Seq)
						c.step(controller.NodeReported{Updates: up})
					}
				})
			}
		}
	}
}

func (c *slowCluster) findAction(node string) int {
	return slices.IndexFunc(c.late, func(s controller.Send) bool { return s.Node == node })
}

func (c *slowCluster) deliverAction(node string) {
	i := c.findAction(node)
	if i < 0 {
		return
	}
	s := c.late[i]
	c.late = slices.Delete(c.late, i, i+1)
	if s.Order.Kind != api.OrderOp {
		c.log("%s receives %s of %s", node, s.Order.Kind, s.Order.Rsc)
	}
	// It refuses the actions of an earlier DC, and those for an earlier session.
	out, _ := c.workers[node].Orders(api.Orders{DC: c.dc, Generation: s.Generation, Session: s.Session,
		Orders: append(s.Earlier, s.Order)})
	c.apply(node, out)
}

func (c *slowCluster) apply(node string, outputs []worker.Output) {
	for _, o := range c.records[node].store(outputs) {
		switch o := o.(type) {
		case worker.Leave:
			c.leave(node)
		case worker.Submit:
			c.execute(node, opqueue.Submit{Op: o.Op()})
		case worker.Unregister:
			c.execute(node, opqueue.Unregister(o))
		case worker.Cancel:
			cancel := opqueue.Cancel{Rsc: o.Rsc, Task: o.Task, IntervalMs: o.Interval}
			if isRefused := c.execute(node, cancel); isRefused {
				c.workers[node].NothingToCancel(o)
			}
		}
	}
}

func (c *slowCluster) execute(node string, in opqueue.Input) (isRefused bool) {
	queue := c.nodes[node].queue
	for _, o := range queue.Step(c.now, in) {
		switch o := o.(type) {
		case opqueue.Refused:
			isRefused = true
		case opqueue.Begin:
			end, duration := c.beginAgent(node, o.Op), c.durations[o.Op.Task]
			if o.Op.Task == "start" {
				duration += c.slowStarts[o.Op.Rsc]
			}
			c.delay(duration, func() {
				if queue == c.nodes[node].queue {
					c.execute(node, opqueue.Finished{Run: o.Run, Outcome: end()})
				}
			})
		case opqueue.Report:
			if !o.Result.Deleted {
				result := worker.NewResult(o.Result, func() (*metadata.Agent, error) { return &metadata.Agent{}, nil })
				result.Agent = c.agent
				c.apply(node, c.workers[node].Result(result))
			}
		}
	}
	return isRefused
}

// breakConnection loses the actions that are on their way to a node.
func (c *slowCluster) breakConnection(node string) {
	c.late = slices.DeleteFunc(c.late, func(s controller.Send) bool { return s.Node == node })
	c.step(controller.CRMGone{Node: node, Reason: "connection reset"})
}

// restartDaemon kills a node's crmd with its agents.
func (c *slowCluster) restartDaemon(node string) {
	c.replaceDaemon(node)
	c.breakConnection(node)
}

func (c *slowCluster) replaceDaemon(node string) {
	c.nodes[node].queue = &opqueue.Queue{}
	c.restartWorker(node)
}

func (c *slowCluster) moveDC(node string) {
	c.plan, c.fences = nil, nil
	c.takeOver(node)
}

// isolate removes a node from the membership. Its resources run until it is fenced.
func (c *slowCluster) isolate(node string) { c.depart(node, api.DepartureLost) }

func (c *slowCluster) depart(node string, how api.Departure) {
	i := slices.Index(hypervisorNames, node)
	if node == c.dc {
		c.moveDC(hypervisorNames[(i+1)%3])
	}
	c.lost = c.view.Members[i]
	c.changeView(slices.Delete(slices.Clone(c.view.Members), i, i+1),
		api.Departed{ID: c.lost.ID, Name: node, Incarnation: c.lost.Incarnation, How: how})
}

// fence resets the lost node. A member is isolated first, and only while the cluster can spare it.
func (c *slowCluster) fence() {
	if len(c.fences) > 0 && c.now.Before(c.fencingFailsUntil) {
		id := c.fences[0].ID
		c.fences = c.fences[1:]
		c.step(controller.FenceDone{ID: id, Result: api.FenceResult{Status: int(lrm.Error), RC: 1, Action: "reboot"}})
		return
	}
	i := slices.IndexFunc(c.fences, func(r api.FenceRequest) bool { return r.Target == c.lost.Name })
	if i < 0 {
		if len(c.fences) > 0 && c.lost.Name == "" {
			if !c.mayFence[c.fences[0].Target] {
				c.t.Fatalf("needless fence: %+v", c.fences[0])
			}
			c.isolate(c.fences[0].Target)
		}
		return
	}
	if c.hasLeft && !c.mayFence[c.lost.Name] {
		c.t.Fatalf("fence after a clean shutdown: %+v", c.fences[i])
	}
	id := c.fences[i].ID
	c.fences = slices.Delete(c.fences, i, i+1)
	c.reboot()
	c.step(controller.FenceDone{ID: id, Result: api.FenceResult{Delegate: c.dc, Action: "reboot"}})
}

// leave ends a shutdown. The daemons start again without a reboot, so unmanaged resources keep running.
func (c *slowCluster) leave(node string) {
	if c.lost.Name != "" {
		return
	}
	c.checkDrained(node)
	c.depart(node, api.DepartureLeft)
	c.replaceDaemon(node)
	c.hasLeft = true
	c.boot(time.Duration(c.random.IntN(20)) * time.Second)
}

// reboot resets the lost node, which then returns as a new incarnation.
func (c *slowCluster) reboot() {
	node := c.lost.Name
	c.powerOff(node)
	c.nodes[node] = newSlowNode()
	c.bootWorker(node)
	c.boot(c.downtime)
}

func (c *slowCluster) boot(downtime time.Duration) {
	if c.busy["boot"] {
		return
	}
	c.busy["boot"] = true
	c.delay(downtime, func() {
		c.lost.Incarnation++
		c.leaving, c.hasLeft, c.busy["boot"] = "", false, false
		c.rejoin()
	})
}

func (c *slowCluster) rejoin() {
	member := c.lost
	c.lost = api.Member{}
	c.changeView(slices.Insert(slices.Clone(c.view.Members), int(member.ID)-1, member))
}

// setQuorum changes the quorum without changing the members, as a quorum device does.
func (c *slowCluster) setQuorum(isQuorate bool) {
	c.view.Quorum.Quorate = isQuorate
	c.step(controller.ViewChanged{View: c.view})
}
