package crmd

import (
	"context"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/crmd/controller"
	"github.com/holdfast-ha/holdfast/daemon/loop"
)

// control tells the controller's machine what happens, and has its decisions carried out. The loop owns the machine.
type control struct {
	calls   *loop.Queue
	machine *controller.Machine
	// perform carries out a decision. It must not wait.
	perform func(now time.Time, o controller.Output)
	// decided is called after each step, when its decisions are under way.
	decided func(now time.Time)

	ticket  int
	tickets map[int]chan controller.Answer // of the requests that wait for an answer
}

// step lets the machine decide. Only the loop calls it.
func (c *control) step(now time.Time, in controller.Input) {
	c.decide(now, in)
	c.decided(now)
}

func (c *control) decide(now time.Time, in controller.Input) {
	for _, o := range c.machine.Step(now, in) {
		c.perform(now, o)
	}
}

// input is step for other goroutines. It fails only when the daemon ends.
func (c *control) input(in controller.Input) error {
	return c.calls.Post(func(now time.Time) { c.step(now, in) })
}

// report is input for goroutines that have nothing to do when the daemon ends.
func (c *control) report(in controller.Input) { _ = c.input(in) }

// ask gives the machine an input that it answers, and waits for the answer.
func (c *control) ask(ctx context.Context, build func(ticket int) controller.Input) (controller.Answer, error) {
	reply := make(chan controller.Answer, 1)
	err := c.calls.Post(func(now time.Time) {
		c.ticket++
		c.tickets[c.ticket] = reply
		c.step(now, build(c.ticket))
	})
	if err != nil {
		return controller.Answer{}, err
	}
	select {
	case a := <-reply:
		return a, a.Err
	case <-ctx.Done():
		return controller.Answer{}, ctx.Err()
	case <-c.calls.Ended():
		return controller.Answer{}, errStopping
	}
}

// write gives the machine a command for the CIB.
func (c *control) write(ctx context.Context, in controller.CIBCommand) (api.CIBReply, error) {
	a, err := c.ask(ctx, func(ticket int) controller.Input { in.Ticket = ticket; return in })
	return a.Write, err
}

// setAttribute changes a transient attribute.
func (c *control) setAttribute(ctx context.Context, u api.AttrUpdate) error {
	_, err := c.ask(ctx, func(ticket int) controller.Input { return controller.AttrRequest{Ticket: ticket, Update: u} })
	return err
}

// queryAttribute returns the values of a transient attribute on all nodes, or none if ctx ends first.
func (c *control) queryAttribute(ctx context.Context, name string) []api.AttrValue {
	values, _ := loop.Ask(ctx, c.calls, func() []api.AttrValue {
		values, _ := c.machine.Attrs(name, "")
		return values
	})
	return values
}

// answer ends a client's request. Only the loop calls it.
func (c *control) answer(a controller.Answer) {
	if reply := c.tickets[a.Ticket]; reply != nil {
		delete(c.tickets, a.Ticket)
		reply <- a
	}
}
