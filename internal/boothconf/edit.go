package boothconf

import (
	"cmp"
	"errors"
	"fmt"
	"net/netip"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"
)

// compileOnce defers a pattern's compilation, because every drop-in command links this package.
func compileOnce(expression string) func() *regexp.Regexp {
	return sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(expression) })
}

var (
	keyPattern    = compileOnce(`^[A-Za-z0-9_-]+$`)
	ticketPattern = compileOnce(`^[A-Za-z0-9-]{1,63}$`)
	hostPattern   = compileOnce(`^([A-Za-z0-9-]+\.)*[A-Za-z][A-Za-z0-9-]*\.?$`)
	namePattern   = compileOnce(`^[A-Za-z0-9_][A-Za-z0-9_.-]{0,62}$`)
)

// TicketKeys are the options of a ticket.
var TicketKeys = []string{"acquire-after", "attr-prereq", "before-acquire-handler", "expire", "mode", "renewal-freq",
	"retries", "timeout", "weights"}

var globalKeys = []string{"arbitrator", "arbitrator-group", "arbitrator-user", "authfile", "debug", "enable-authfile",
	"maxtimeskew", "name", "port", "site", "site-group", "site-user", "ticket", "transport"}

// New returns a configuration without tickets.
func New(sites, arbitrators []string, authFile string) (*Config, error) {
	peers := slices.Concat(sites, arbitrators)
	switch {
	case len(sites) < 2:
		return nil, fmt.Errorf("invalid number of sites, %d: booth needs at least two", len(sites))
	case len(peers)%2 == 0:
		return nil, fmt.Errorf("invalid number of sites and arbitrators, %d: it must be odd, so add an arbitrator",
			len(peers))
	}
	text, seen := "authfile = "+authFile+"\n", map[string]bool{}
	for i, peer := range peers {
		canonical := strings.ToLower(peer)
		if a, err := netip.ParseAddr(peer); err == nil && a.Zone() == "" {
			canonical = a.String()
		} else if !hostPattern().MatchString(peer) {
			return nil, fmt.Errorf("invalid address %q: use an IP address or a host name", peer)
		}
		if seen[canonical] {
			return nil, fmt.Errorf("invalid address %s: it is given twice", peer)
		}
		seen[canonical] = true
		if i < len(sites) {
			text += "site = " + peer + "\n"
		} else {
			text += "arbitrator = " + peer + "\n"
		}
	}
	return Parse(text)
}

// ErrUnknownOption is the error for a ticket option that is not in TicketKeys.
var ErrUnknownOption = errors.New("the options are " + strings.Join(TicketKeys, ", "))

// AddTicket returns the configuration with another ticket. It refuses settings with which boothd would not start.
func (c *Config) AddTicket(name string, options []Option, allowUnknown bool) (*Config, error) {
	switch {
	case !ticketPattern().MatchString(name):
		return nil, fmt.Errorf("invalid ticket name %q: use up to 63 letters, digits and dashes", name)
	case c.Ticket(name) != nil:
		return nil, fmt.Errorf("cannot add ticket %s: it already exists", name)
	}
	text := c.String() + `ticket = "` + name + "\"\n"
	for _, o := range options {
		if o.Key == "mode" {
			o.Value = strings.ToLower(o.Value)
		}
		if err := checkOption(o, allowUnknown); err != nil {
			return nil, err
		}
		text += "  " + o.Key + " = " + o.Value + "\n"
	}
	next, err := Parse(text)
	if err != nil {
		return nil, err
	}
	return next, next.Ticket(name).Check()
}

func checkOption(o Option, allowUnknown bool) error {
	parsed, err := parseLine(o.Key + " = " + o.Value)
	switch {
	case slices.Contains(globalKeys, o.Key):
		return fmt.Errorf("invalid ticket option %q: it applies to the whole configuration", o.Key)
	case !allowUnknown && !slices.Contains(TicketKeys, o.Key):
		return fmt.Errorf("invalid ticket option %q: %w", o.Key, ErrUnknownOption)
	case err != nil:
		return err
	case parsed.Key != o.Key || strings.ContainsFunc(o.Key+o.Value, func(r rune) bool { return r < ' ' }):
		return fmt.Errorf("invalid ticket option %q: it contains a control character or a comment", o.Key)
	case o.Key == "mode" && o.Value != "manual" && o.Value != "automatic":
		return fmt.Errorf("invalid mode %q: use automatic or manual", o.Value)
	}
	return new(Ticket).set(parsed)
}

// RemoveTicket returns the configuration without a ticket and its options. Comments and global settings stay.
func (c *Config) RemoveTicket(name string) (*Config, error) {
	if c.Ticket(name) == nil {
		return nil, fmt.Errorf("cannot remove ticket %s: it does not exist", name)
	}
	var kept Config
	inside := false
	for _, l := range c.lines {
		if l.Key == "ticket" {
			inside = l.Value == name
		}
		if !inside || l.Key == "" || l.Key != "ticket" && slices.Contains(globalKeys, l.Key) {
			kept.lines = append(kept.lines, l)
		}
	}
	return Parse(kept.String())
}

// SetGlobal returns the configuration with a global setting in its first line, or without it if the value is "".
func (c *Config) SetGlobal(o Option) (*Config, error) {
	kept := Config{lines: slices.DeleteFunc(slices.Clone(c.lines), func(l line) bool { return l.Key == o.Key })}
	if o.Value == "" {
		return Parse(kept.String())
	}
	return Parse(o.Key + " = " + o.Value + "\n" + kept.String())
}

func (t *Ticket) set(o Option) (err error) {
	switch o.Key {
	case "mode":
		t.Manual = strings.EqualFold(o.Value, "manual")
	case "expire":
		t.Expire, err = parseTime(o, 1)
	case "acquire-after":
		t.AcquireAfter, err = parseTime(o, 0)
	case "timeout":
		t.Timeout, err = parseTime(o, 1)
	case "renewal-freq":
		t.Renewal, err = parseTime(o, 1)
	case "retries":
		if t.Retries, err = strconv.Atoi(o.Value); err != nil || t.Retries < 3 || t.Retries > 100 {
			return fmt.Errorf("invalid retries %q: use a number from 3 to 100", o.Value)
		}
	}
	return err
}

func parseTime(o Option, least int64) (time.Duration, error) {
	unit := time.Second
	digits, inMilliseconds := strings.CutSuffix(o.Value, "ms")
	if inMilliseconds {
		unit = time.Millisecond
	}
	n, err := strconv.ParseInt(digits, 10, 32)
	if err != nil || n < least {
		return 0, fmt.Errorf("invalid %s %q: use at least %d seconds without a unit, or a form such as 500ms", o.Key,
			o.Value, least)
	}
	return time.Duration(n) * unit, nil
}

// Check returns an error if boothd would refuse the ticket's times, or lose the ticket between two renewals.
func (t *Ticket) Check() error {
	renewal := cmp.Or(t.Renewal, t.Expire/2)
	if retrying := t.Timeout * time.Duration(t.Retries+1); retrying >= renewal {
		return fmt.Errorf("invalid times of ticket %s: timeout * (retries + 1) is %s, and must be less than the %s "+
			"between renewals (renewal-freq, or half of expire)", t.Name, retrying, renewal)
	}
	if !t.Manual && renewal >= t.Expire {
		return fmt.Errorf("invalid times of ticket %s: renewal-freq (%s) must be less than expire (%s)", t.Name,
			renewal, t.Expire)
	}
	return nil
}
