package ipmi

import (
	"context"
	"strings"
	"time"

	"github.com/bougou/go-ipmi/pkg/client"
	"github.com/bougou/go-ipmi/pkg/command/chassis"
	"github.com/bougou/go-ipmi/pkg/types"

	"github.com/holdfast-ha/holdfast/fenced/driver/power"
)

// oldSession is an IPMI 1.5 session, which uses go-ipmi's client. Package lanplus implements IPMI 2.0.
type oldSession struct {
	*card
	client *client.Client
}

// newOld makes a client that sends a datagram again after a while, within limit.
func (c *card) newOld(limit time.Duration) (*oldSession, error) {
	host := c.host
	if strings.Contains(host, ":") {
		host = "[" + host + "]" // the library puts the port behind it
	}
	cl, err := client.NewClient(host, c.port, c.User, c.Password)
	if err != nil {
		return nil, err
	}
	cl.WithTimeout(resend).WithRetry(max(int(limit/resend)-1, 0)).WithMaxPrivilegeLevel(c.Privilege).WithInterface(client.InterfaceLan)
	return &oldSession{c, cl}, nil
}

func (c *card) openOld(ctx context.Context) (power.Switch, error) {
	s, err := c.newOld(c.login)
	if err == nil {
		limit, cancel := context.WithTimeout(ctx, c.login)
		defer cancel()
		if err = s.client.Connect(limit); err != nil {
			s.drop()
		}
	}
	if err != nil {
		return nil, c.problem(err)
	}
	return s, nil
}

// answers reports whether the card answers anything at all.
func (c *card) answers(ctx context.Context) bool {
	s, err := c.newOld(resend)
	if err != nil {
		return false
	}
	defer s.drop()
	limit, cancel := context.WithTimeout(ctx, resend)
	defer cancel()
	_, err = s.client.GetChannelAuthenticationCapabilities(limit, types.ChannelNumberSelf, c.Privilege)
	return err == nil
}

// within runs a request in its time.
func (s *oldSession) within(ctx context.Context, do func(context.Context) error) error {
	limit, cancel := context.WithTimeout(ctx, s.request)
	defer cancel()
	if err := do(limit); err != nil {
		return s.problem(err)
	}
	return nil
}

func (s *oldSession) State(ctx context.Context) (power.State, error) {
	state := power.Unknown
	err := s.within(ctx, func(ctx context.Context) error {
		r, err := s.client.GetChassisStatus(ctx)
		if err != nil {
			return err
		}
		if state = power.Off; r.PowerIsOn {
			state = power.On
		}
		return nil
	})
	return state, err
}

func (s *oldSession) Turn(ctx context.Context, to power.State) error {
	control := chassis.ChassisControlPowerDown
	if to == power.On {
		control = chassis.ChassisControlPowerUp
	}
	return s.within(ctx, func(ctx context.Context) error {
		_, err := s.client.ChassisControl(ctx, control)
		return err
	})
}

func (s *oldSession) Close() {
	ctx, cancel := context.WithTimeout(context.Background(), farewell)
	defer cancel()
	_ = s.client.Close(ctx) // the card ends it by itself after a minute
}

// drop gives up what was never a session.
func (s *oldSession) drop() {
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	_ = s.client.Close(ctx) // nobody is told
}
