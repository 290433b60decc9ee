package ipmi

import (
	"context"
	"errors"
	"net"
	"os"
	"strconv"
	"time"

	"github.com/holdfast-ha/holdfast/fenced/driver/ipmi/lanplus"
	"github.com/holdfast-ha/holdfast/fenced/driver/power"
)

// session is an open session of IPMI 2.0. One goroutine uses it.
type session struct {
	*card
	conn net.Conn
	talk *lanplus.Session
	wait time.Duration // until a datagram is sent again
	// repeated tells that this has happened.
	repeated bool
}

// loginError is an error of the login, and at which of its steps.
type loginError struct {
	step string
	// repeated tells that a message was sent twice. To a card that is only slow, the second copy begins the step
	// anew, and what follows no longer fits.
	repeated bool
	err      error
}

func (e *loginError) Error() string { return e.step + ": " + e.err.Error() }
func (e *loginError) Unwrap() error { return e.err }

// connect opens a session.
func (c *card) connect(ctx context.Context, wait time.Duration) (*session, error) {
	conn, err := (&net.Dialer{}).DialContext(ctx, "udp", net.JoinHostPort(c.host, strconv.Itoa(c.port)))
	if err != nil {
		return nil, err
	}
	s := &session{card: c, conn: conn, talk: lanplus.New(c.Login), wait: wait}
	for i, step := range s.talk.Steps() {
		limit := c.request
		if i == 0 {
			limit = c.login
		}
		if err := s.exchange(ctx, max(limit, wait), step); err != nil {
			if i > 0 { // the BMC has reserved a session
				_, _ = conn.Write(s.talk.GiveUp()) // the card ends it by itself after a minute
			}
			conn.Close()
			return nil, &loginError{[...]string{"open session", "RAKP 1", "RAKP 3"}[i], s.repeated, err}
		}
	}
	if err := s.exchange(ctx, max(c.request, wait), s.talk.Raise()); err != nil {
		s.Close()
		return nil, err
	}
	return s, nil
}

// maxDatagram is more than any message of IPMI has.
const maxDatagram = 4096

// exchange sends a question until it is answered, within limit.
func (s *session) exchange(ctx context.Context, limit time.Duration, x lanplus.Exchange) error {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	defer context.AfterFunc(ctx, func() { _ = s.conn.SetReadDeadline(time.Unix(1, 0)) })()
	buffer := make([]byte, maxDatagram)
	nonsense := false
	for first := true; ; first = false {
		s.repeated = s.repeated || !first
		if _, err := s.conn.Write(x.Ask()); err != nil {
			return err
		}
		if err := s.conn.SetReadDeadline(time.Now().Add(s.wait)); err != nil {
			return err
		}
		for ctx.Err() == nil {
			n, err := s.conn.Read(buffer)
			if errors.Is(err, os.ErrDeadlineExceeded) {
				break
			}
			if err == nil {
				err = x.Take(buffer[:n])
			}
			if !errors.Is(err, lanplus.ErrStray) {
				return err
			}
			nonsense = nonsense || errors.Is(err, lanplus.ErrBroken)
		}
		if err := ctx.Err(); err != nil {
			if nonsense {
				return errNonsense
			}
			return err
		}
	}
}

// State reads the power state.
func (s *session) State(ctx context.Context) (power.State, error) {
	on := false
	if err := s.exchange(ctx, s.request, s.talk.Power(&on)); err != nil {
		return power.Unknown, s.problem(err)
	}
	if on {
		return power.On, nil
	}
	return power.Off, nil
}

// Turn asks the card to switch.
func (s *session) Turn(ctx context.Context, to power.State) error {
	if err := s.exchange(ctx, s.request, s.talk.Switch(to == power.On)); err != nil {
		return s.problem(err)
	}
	return nil
}

// Close ends the session: cards have few of them.
func (s *session) Close() {
	_ = s.exchange(context.Background(), farewell, s.talk.Close()) // the card ends it by itself after a minute
	s.conn.Close()
}
