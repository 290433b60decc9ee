package arbitration

import (
	"slices"
	"strconv"
	"strings"
	"time"
)

// Turn is one promotion of a set's history. With the term 0 it is the reason for the next one, which somebody has decided on.
type Turn struct {
	Generation int
	Term       uint64
	Node       string
	At         time.Time
	Why        string
}

// kept is how many promotions a history has at most.
const kept = 20

// History lists promotions, the oldest first.
type History []Turn

// With adds a promotion, and forgets the oldest ones.
func (h History) With(t Turn) History {
	h = append(slices.Clone(h), t)
	return h[max(0, len(h)-kept):]
}

// Promoted adds a promotion in the place of the decision on it, if there was one, and with its reason.
func (h History) Promoted(t Turn) History {
	if n := len(h); n > 0 && h[n-1].Term == 0 {
		if t.Term != 0 {
			t.Why = h[n-1].Why
		}
		h = h[:n-1]
	}
	return h.With(t)
}

// ForcedReason begins the Why of a promotion for which an administrator has accepted the loss of commits.
const ForcedReason = "an administrator forced a failover"

// IsForcedAfter reports whether an administrator has accepted the loss of commits after a generation began.
func (h History) IsForcedAfter(generation int) bool {
	return slices.ContainsFunc(h, func(t Turn) bool {
		return t.Generation > generation && strings.HasPrefix(t.Why, ForcedReason)
	})
}

// Text writes a history as one line.
func (h History) Text() string {
	var turns []string
	for _, t := range h {
		turns = append(turns, strings.Join([]string{strconv.Itoa(t.Generation), strconv.FormatUint(t.Term, 10), t.Node,
			strconv.FormatInt(t.At.Unix(), 10), strings.Join(strings.Fields(strings.ReplaceAll(t.Why, ";", ",")), "~")}, " "))
	}
	return strings.Join(turns, ";")
}

// ParseHistory reads it, and leaves out what it does not understand.
func ParseHistory(text string) (h History) {
	for turn := range strings.SplitSeq(text, ";") {
		f := strings.Fields(turn)
		if len(f) != 5 {
			continue
		}
		generation, err1 := strconv.Atoi(f[0])
		term, err2 := strconv.ParseUint(f[1], 10, 64)
		at, err3 := strconv.ParseInt(f[3], 10, 64)
		if err1 == nil && err2 == nil && err3 == nil {
			h = append(h, Turn{generation, term, f[2], time.Unix(at, 0).UTC(), strings.ReplaceAll(f[4], "~", " ")})
		}
	}
	return h
}
