package ipmi

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/bougou/go-ipmi/pkg/types"

	"github.com/holdfast-ha/holdfast/fenced/driver/ipmi/lanplus"
	"github.com/holdfast-ha/holdfast/fenced/driver/power"
)

// card is a management card as a device describes it.
type card struct {
	driver        *Driver
	address, host string
	port          int
	lanplus.Login
	suites []types.CipherSuiteID // what to try, in this order
	// login bounds the wait for the first answer of a card, request each exchange after it.
	login, request time.Duration
}

const (
	// resend is when a datagram that was not answered is sent again.
	resend = time.Second
	// patience is the same for a card that has been seen to be slower than that.
	patience = 4 * time.Second
	// farewell bounds the end of a session.
	farewell = 400 * time.Millisecond
)

// Cipher suites in the order in which they are tried: HMAC-SHA256 with AES, then HMAC-SHA1 with AES.
const (
	modern = types.CipherSuiteID17
	common = types.CipherSuiteID3
	// version15 is a reserved ID that stands for IPMI 1.5, which has no cipher suites.
	version15 types.CipherSuiteID = 0xff
)

// open logs in with the first cipher suite that the BMC accepts. The one that worked last is tried first, but a
// firmware update may have removed it.
func (c *card) open(ctx context.Context) (power.Switch, error) {
	host, err := resolve(ctx, c.host)
	if err != nil {
		return nil, err
	}
	c.host = host
	suites := c.suites
	if known, ok := c.driver.known(c.address); ok {
		if i := slices.Index(suites, known); i > 0 {
			suites = slices.Concat(suites[i:i+1], suites[:i], suites[i+1:])
		}
	}
	for i := 0; ; i++ {
		c.Suite = suites[i]
		s, err := c.openSuite(ctx)
		if err == nil {
			c.driver.agreed(c.address, c.Suite)
			return s, nil
		}
		if i == len(suites)-1 || ctx.Err() != nil || !c.lacksSuite(ctx, err) {
			return nil, c.problem(err)
		}
	}
}

// lacksSuite reports whether another suite may help. Some BMCs do not answer to one that they do not know.
func (c *card) lacksSuite(ctx context.Context, err error) bool {
	if reason(err) == silent {
		return c.answers(ctx)
	}
	return reason(err) == noSuite || c.Suite == version15
}

// openSuite logs in with c.Suite. If a resent datagram has confused a slow BMC, it tries once more with longer pauses.
func (c *card) openSuite(ctx context.Context) (power.Switch, error) {
	if c.Suite == version15 {
		return c.openOld(ctx)
	}
	s, err := c.connect(ctx, resend)
	var login *loginError
	why := reason(err)
	if why != silent && why != noSuite && errors.As(err, &login) && login.repeated && ctx.Err() == nil {
		return c.connect(ctx, patience)
	}
	return s, err
}
