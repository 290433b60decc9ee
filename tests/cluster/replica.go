package cluster

import (
	"slices"

	"github.com/holdfast-ha/holdfast/crmd/store/content"
)

// replica is what a node's disk has of the configuration log.
type replica struct {
	term      uint64
	voted     string // for whom, in that term
	entries   []*entry
	committed int // number of entries that are known to be committed
}

// entry is an entry of the log. It is never changed, apart from the content that it leads to.
type entry struct {
	term    uint64
	change  content.Change // nil for none
	servers servers

	after *content.Content // the content with this entry, once it was applied
	err   error            // the result of the change
}

// servers are the nodes that have the log, from an entry on.
type servers struct{ voters, learners []string }

func (s servers) without(node string) servers {
	is := func(x string) bool { return x == node }
	return servers{slices.DeleteFunc(slices.Clone(s.voters), is), slices.DeleteFunc(slices.Clone(s.learners), is)}
}

func (s servers) withLearner(node string) servers {
	if slices.Contains(s.all(), node) {
		return s
	}
	return servers{s.voters, append(slices.Clone(s.learners), node)}
}

func (s servers) all() []string { return slices.Concat(s.voters, s.learners) }

func (r *replica) servers() servers {
	if len(r.entries) == 0 {
		return servers{}
	}
	return r.entries[len(r.entries)-1].servers
}

func (r *replica) last() (term uint64, index int) {
	if n := len(r.entries); n > 0 {
		return r.entries[n-1].term, n
	}
	return 0, 0
}

// content is what the committed entries lead to.
func (r *replica) content() *content.Content {
	c := &content.Content{}
	for i := r.committed; i > 0; i-- {
		if e := r.entries[i-1]; e.after != nil {
			c = e.after
			for ; i < r.committed; i++ {
				c = r.entries[i].apply(i+1, c)
			}
			return c
		}
	}
	for i := range r.committed {
		c = r.entries[i].apply(i+1, c)
	}
	return c
}

func (e *entry) apply(index int, before *content.Content) *content.Content {
	if e.after == nil {
		if e.change == nil {
			e.after = before
		} else {
			e.after, e.err = before.Apply(uint64(index), e.change, content.ApplyPatch)
		}
	}
	return e.after
}

// append adds an entry. The slice that others may have stays as it is.
func (r *replica) append(e *entry) int {
	r.entries = append(slices.Clip(r.entries), e)
	return len(r.entries)
}

// mistaken is the last entry that has the term of a leader's entry with its number, if it is another one. Otherwise it is 0.
func (r *replica) mistaken(entries []*entry) int {
	for i := min(len(r.entries), len(entries)); i > 0; i-- {
		if own, its := r.entries[i-1], entries[i-1]; own == its {
			break
		} else if own.term == its.term {
			return i
		}
	}
	return 0
}

// take takes over the log of a leader. What is the same stays, also when it is longer: the leader has sent this one earlier.
func (r *replica) take(entries []*entry, committed int) {
	if n := len(entries); n > 0 && (len(r.entries) < n || r.entries[n-1].term != entries[n-1].term) {
		r.entries = entries
	}
	r.committed = max(r.committed, min(committed, len(r.entries)))
}
