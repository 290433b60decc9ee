package attrs

import "strings"

// A broadcast reaches each member at its own time, so it can lose the race against an action that depends on it. Recent
// changes therefore also travel with reports to the DC, and with actions from there.

// Channel is an ordered sequence of messages to one member.
type Channel struct {
	Peer string
	// IsRelay is set for the messages of remote nodes, which bypass the member's own.
	IsRelay bool
}

// maxChanges bounds the entries of one message. Earlier changes are left to their broadcast.
const maxChanges = 256

type entryKey struct{ name, node string }

// changeLog is a ring buffer of the latest changes. The zero value is empty.
type changeLog struct {
	keys  [maxChanges]entryKey
	count int
	taken map[Channel]int // the count at each channel's last message
}

// add skips all names that begin with #, because some of them have their own rules for being repeated.
func (l *changeLog) add(e Entry) {
	if !strings.HasPrefix(e.Name, "#") {
		l.keys[l.count%maxChanges] = entryKey{e.Name, e.Node}
		l.count++
	}
}

// TakeChanges returns the entries that have changed since the last call for a channel. The DC passes on the writes of
// every node but the receiver, and another node only its own.
func (a *Attrs) TakeChanges(c Channel) (entries []Entry) {
	log := &a.changes
	seen := make(map[entryKey]bool)
	for i := max(log.taken[c], log.count-maxChanges); i < log.count; i++ {
		key := log.keys[i%maxChanges]
		e := a.Entry(key.name, key.node)
		if by := e.Version.Writer; !seen[key] && by != "" && by != c.Peer && (a.writer || by == a.local) {
			seen[key], entries = true, append(entries, e)
		}
	}
	if log.taken == nil {
		log.taken = make(map[Channel]int)
	}
	log.taken[c] = log.count
	return entries
}
