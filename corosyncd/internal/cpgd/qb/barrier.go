package qb

import "runtime/debug"

// PID returns the client's process id.
func (c *Conn) PID() int32 { return c.Peer.Pid }

// MarkEvents returns a function that reports whether the client has read all events that were sent until now. That is
// also true once the connection has ended.
func (c *Conn) MarkEvents() (areRead func() bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	mark := c.events.total
	for _, event := range c.backlog {
		mark += int64(chunkSize(len(event)))
	}
	return func() bool {
		c.mu.Lock()
		defer c.mu.Unlock()
		if c.ended {
			return true
		}
		read, err := c.events.countReadBytes()
		return err != nil || read >= mark
	}
}

// HoldEvents queues the following events, in order, until isReleased returns true. That function is polled with the
// connection's mutex held. It replaces the one of an earlier hold.
func (c *Conn) HoldEvents(isReleased func() bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.hold = isReleased
}

// countReadBytes returns how much the client has taken from the ring since it was created.
func (r *ring) countReadBytes() (count int64, err error) {
	defer recoverFault(&err, debug.SetPanicOnFault(true))
	read := word(r.header, offsetRead).Load()
	if read >= uint32(len(r.data)/4) {
		return 0, errCorrupt
	}
	return r.total - int64(r.wrap(r.position-int(read)*4+len(r.data))), nil
}
