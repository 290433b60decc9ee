package postgres

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"

	"github.com/holdfast-ha/holdfast/resource-agents/arbitration"
)

// updateSite reads this node's site, and its rank in the parameter sites. After an error, the member keeps its site.
func (x scores) updateSite(ctx context.Context, m *arbitration.Member) {
	if config, err := fetchSection(ctx, x.stack, "nodes"); err == nil {
		m.Site = word(config.NodeAttributes(x.node).Get("site"))
	}
	order := strings.Fields(x.call.Text("sites"))
	if m.Priority = slices.IndexFunc(order, func(name string) bool { return word(name) == m.Site }); m.Priority < 0 {
		m.Priority = len(order)
	}
}

// word makes the name of a site one that the record can have, which is a part of XML and of an XPath.
func word(name string) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsLetter(r) || unicode.IsDigit(r) || strings.ContainsRune("-._", r) {
			return r
		}
		return '_'
	}, name)
}

// defers reports whether site_wait keeps this replica from an automatic promotion.
func (x scores) defers(r arbitration.Record, m arbitration.Member, all []arbitration.Member) bool {
	if m.Site == r.Site {
		return false
	}
	patience := x.call.Duration("site_wait")
	return patience > 0 && arbitration.Defers(r, m, all, x.lost(r, all), patience)
}

// lostFile has the time since which this node has missed the primary.
func (x scores) lostFile() string { return x.call.StateFile(".lost") }

// lost is for how long the last primary has been lost, as this node has seen it.
func (x scores) lost(r arbitration.Record, all []arbitration.Member) time.Duration {
	if at(all, r.Primary) >= 0 {
		if err := os.Remove(x.lostFile()); err != nil && !errors.Is(err, fs.ErrNotExist) {
			x.call.Logf("%v", err)
		}
		return 0
	}
	now := monotonic()
	raw, _ := os.ReadFile(x.lostFile())
	if since, err := strconv.ParseInt(string(raw), 10, 64); err == nil {
		return now - time.Duration(since)
	}
	if err := leave(x.lostFile(), strconv.FormatInt(int64(now), 10)); err != nil {
		x.call.Logf("%v", err)
	}
	return 0
}
