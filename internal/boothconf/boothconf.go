// Package boothconf reads and edits the configuration files of booth, the ticket manager of geo clusters.
package boothconf

import (
	"fmt"
	"hash/crc32"
	"net/netip"
	"slices"
	"strings"
	"time"
)

// Config is a parsed configuration file.
type Config struct {
	Sites, Arbitrators []string
	AuthFile           string
	Tickets            []Ticket
	lines              []line
}

// Ticket has the settings that boothd applies to a ticket.
type Ticket struct {
	Name                          string
	Manual                        bool
	Expire, AcquireAfter, Timeout time.Duration
	// Renewal is renewal-freq, 0 for half of Expire.
	Renewal time.Duration
	Retries int
}

// Option is a line KEY = VALUE.
type Option struct{ Key, Value string }

// line is a line of the file. A comment or an empty line has no Key.
type line struct {
	Option
	text string
}

// defaultsName is the pseudo ticket whose settings the following tickets inherit.
const defaultsName = "__defaults__"

// Parse reads a configuration. It keeps keys that it does not know, because booth's versions differ in them.
func Parse(text string) (*Config, error) {
	c := &Config{}
	defaults := Ticket{Expire: 600 * time.Second, Timeout: 5 * time.Second, Retries: 10}
	var current *Ticket
	for raw := range strings.Lines(text) {
		l := line{text: strings.TrimSuffix(raw, "\n")}
		var err error
		l.Option, err = parseLine(l.text)
		switch {
		case err != nil:
		case l.Key == "site":
			c.Sites = append(c.Sites, l.Value)
		case l.Key == "arbitrator":
			c.Arbitrators = append(c.Arbitrators, l.Value)
		case l.Key == "authfile":
			c.AuthFile = l.Value
		case l.Key == "ticket" && l.Value == defaultsName:
			current = &defaults
		case l.Key == "ticket":
			// boothd does not inherit acquire-after and renewal-freq, although its manual says so.
			c.Tickets = append(c.Tickets, Ticket{Name: l.Value, Manual: defaults.Manual, Expire: defaults.Expire,
				Timeout: defaults.Timeout, Retries: defaults.Retries})
			current = &c.Tickets[len(c.Tickets)-1]
		case current != nil:
			err = current.set(l.Option)
		}
		if c.lines = append(c.lines, l); err != nil {
			return nil, fmt.Errorf("line %d: %w", len(c.lines), err)
		}
	}
	return c, nil
}

func parseLine(text string) (Option, error) {
	text = strings.TrimSpace(text)
	if text == "" || text[0] == '#' {
		return Option{}, nil
	}
	key, value, found := strings.Cut(text, "=")
	key, value = strings.TrimSpace(key), strings.TrimSpace(value)
	if !found || !keyPattern().MatchString(key) {
		return Option{}, fmt.Errorf("invalid setting %q: use KEY = VALUE", text)
	}
	if value != "" && (value[0] == '"' || value[0] == '\'') {
		quoted, rest, closed := strings.Cut(value[1:], value[:1])
		if rest = strings.TrimSpace(rest); !closed || rest != "" && rest[0] != '#' {
			return Option{}, fmt.Errorf("invalid quotes in the value of %s", key)
		}
		value = quoted
	}
	if value == "" {
		return Option{}, fmt.Errorf("invalid setting %s: it has no value", key)
	}
	return Option{key, value}, nil
}

// String returns the file's text, with its comments and layout.
func (c *Config) String() string {
	var b strings.Builder
	for _, l := range c.lines {
		b.WriteString(l.text + "\n")
	}
	return b.String()
}

// Ticket returns the ticket with that name, nil if there is none.
func (c *Config) Ticket(name string) *Ticket {
	if i := slices.IndexFunc(c.Tickets, func(t Ticket) bool { return t.Name == name }); i >= 0 {
		return &c.Tickets[i]
	}
	return nil
}

// FindSite returns the address of the site that booth calls owner in a ticket, "" if no site has that id. The id is
// the CRC-32 of the binary address without its highest bit, so a site that is given by its host name is not found.
func (c *Config) FindSite(owner int64) string {
	for _, site := range c.Sites {
		if a, err := netip.ParseAddr(site); err == nil && int64(crc32.ChecksumIEEE(a.AsSlice())&(1<<31-1)) == owner {
			return site
		}
	}
	return ""
}

// Options returns the settings in their order.
func (c *Config) Options() (list []Option) {
	for _, l := range c.lines {
		if l.Key != "" {
			list = append(list, l.Option)
		}
	}
	return list
}
