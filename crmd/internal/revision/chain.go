package revision

import (
	"cmp"
	"slices"
	"strconv"
)

// DiscardedSuffix makes the name of a discarded revision from its id, which a later change may have too.
const DiscardedSuffix = "x"

// Link takes headers from old to new, and returns those up to a position in the log, newest first, with Gap and
// Discarded set. live is the digest of the state at that position. behind reports that no revision leads to it.
func Link(headers []Header, at Key, live string) (linked []Header, behind bool) {
	linked = slices.DeleteFunc(slices.Clone(headers), func(h Header) bool { return h.Key.Compare(at) > 0 })
	slices.Reverse(linked)
	want, epoch, gap := live, at.Epoch, &behind
	for i := range linked {
		h := &linked[i]
		if h.After != want {
			// The log continues from an earlier revision: this one was left out, or undone by one that is missing.
			if (h.Key.Epoch != epoch || !mayPrecedeEvicted(linked, i)) && (h.Before == want ||
				slices.ContainsFunc(linked[i+1:], func(o Header) bool { return o.After == want || o.Before == want })) {
				h.Revision.Discarded = true
				continue
			}
			*gap = true
		}
		want, epoch, gap = h.Before, h.Key.Epoch, &h.Revision.Gap
	}
	linked = insertAbandoned(linked, headers[len(linked):], live)
	names := make(map[uint64]string)
	for i, h := range slices.Backward(linked) {
		if id := h.Key.Index; h.Revision.Discarded {
			names[id] = cmp.Or(names[id], strconv.FormatUint(id, 10)) + DiscardedSuffix
			linked[i].Revision.Name = names[id]
		}
	}
	return linked, behind
}

// insertAbandoned takes the revisions beyond the live position, from old to new. Most are only not applied here yet.
// One that continues from an earlier state belongs to a log that was lost, and is listed after that state.
func insertAbandoned(linked, later []Header, live string) []Header {
	for _, h := range later {
		if h.Before == live {
			live = h.After
		} else if parent := slices.IndexFunc(linked, func(o Header) bool { return o.After == h.Before }); parent >= 0 {
			h.Revision.Discarded = true
			linked = slices.Insert(linked, parent, h)
		}
	}
	return linked
}

// mayPrecedeEvicted reports whether NextToEvict may have taken a revision that is newer than the one at a position.
func mayPrecedeEvicted(newestFirst []Header, at int) bool {
	isAutomatic := func(h Header) bool { return h.Revision.Automatic() }
	return slices.ContainsFunc(newestFirst[:at], isAutomatic) && !slices.ContainsFunc(newestFirst[at:], isAutomatic)
}

// Find returns the revision with an id. A discarded one counts only if no other has that id.
func Find(linked []Header, id uint64) (found Header, ok bool) {
	for _, h := range linked {
		if h.Key.Index == id && (!ok || found.Revision.Discarded && !h.Revision.Discarded) {
			found, ok = h, true
		}
	}
	return found, ok
}

// NextToEvict returns the position of the revision that makes room in a full history, which is sorted from old to new.
// Automatic changes may fill half of it, so that a busy agent cannot push out what people did.
func NextToEvict(headers []Header) int {
	first, automatic := 0, 0
	for i, h := range slices.Backward(headers) {
		if h.Revision.Automatic() {
			first, automatic = i, automatic+1
		}
	}
	if automatic > len(headers)/2 {
		return first
	}
	return 0
}
