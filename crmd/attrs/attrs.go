// Package attrs keeps the transient node attributes. Every node holds all of them in memory. Each value has a version, and
// changes are broadcast. One node writes them into the CIB's status, after a delay that collects several changes (dampening).
package attrs

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/api"
)

// Version orders the values of one attribute on one node. It is a Lamport clock: a value that was set with
// knowledge of another has a larger Counter; of two concurrent ones the larger writer wins everywhere.
type Version struct {
	Counter uint64 `json:"counter"`
	Writer  string `json:"writer"` // node that set the value
}

// Newer reports whether v replaces o.
func (v Version) Newer(o Version) bool {
	return cmp.Or(cmp.Compare(v.Counter, o.Counter), strings.Compare(v.Writer, o.Writer)) > 0
}

// Entry is a value as it travels between nodes. Deleted values travel too, so that they win over older ones.
type Entry struct {
	Name    string  `json:"name"`
	Node    string  `json:"node"`
	Value   string  `json:"value,omitempty"`
	Deleted bool    `json:"deleted,omitempty"`
	Version Version `json:"version"`
	// Set, Dampen (ms) and Private belong to the attribute and are the same on all nodes.
	Set     string `json:"set,omitempty"`
	Dampen  int64  `json:"dampen,omitempty"`
	Private bool   `json:"private,omitempty"`
	// Settled is set when a node repeats what it had before: who has forgotten that node does not dampen it again.
	Settled bool `json:"settled,omitempty"`
	// Incarnation is the one of Node to which the value belongs. It is 0 for a node that is not a member.
	Incarnation api.Incarnation `json:"incarnation,omitempty" older:"omit"`
}

// Output is what the owner of the machine has to do.
type Output interface{ output() }

// Broadcast sends entries to every other member.
type Broadcast struct{ Entries []Entry }

// Write puts values into the CIB's status. Only the writer gets it.
type Write struct{ Values []Entry }

func (Broadcast) output() {}
func (Write) output()     {}

// maxAttributes bounds the memory that a client in a loop can take. Pacemaker has no limit; a cluster of 32
// nodes and 10,000 resources uses far fewer names.
const maxAttributes = 200000

type attribute struct {
	set     string
	dampen  time.Duration
	private bool
	values  map[string]*Entry // by node
	sorted  []*Entry          // the values, by node
	// written are the remote nodes whose value the CIB holds. Writing a thousand of them for each change is too slow.
	written map[string]bool
	dirty   bool      // the CIB does not hold the values yet
	due     time.Time // when they are to be written
}

// Attrs is the machine. One goroutine owns it.
type Attrs struct {
	local   string
	counter uint64
	count   int
	byName  map[string]*attribute
	writer  bool
	own     uint64 // rises with each change of an attribute of this node
	changes changeLog

	incarnations map[string]api.Incarnation // of the members
}

// New makes the machine of a node.
func New(local string) *Attrs { return &Attrs{local: local, byName: make(map[string]*attribute)} }

// Update applies a client's request and returns what has to be told to whom.
func (a *Attrs) Update(now time.Time, u api.AttrUpdate, members []string) ([]Output, error) {
	names := []string{u.Name}
	if u.Pattern != "" {
		re, err := regexp.CompilePOSIX(u.Pattern)
		if err != nil {
			return nil, fmt.Errorf("invalid attribute pattern %q: %w", u.Pattern, err)
		}
		names = slices.DeleteFunc(a.names(), func(n string) bool { return !re.MatchString(n) })
	} else if u.Name == "" && u.Op != "refresh" {
		return nil, fmt.Errorf("attribute update without a name")
	}
	nodes := []string{cmp.Or(u.Node, a.local)}
	if u.Node == AllNodes {
		nodes = members
	}
	var changed []Entry
	for _, name := range names {
		e, err := a.update(now, name, nodes, u)
		if err != nil {
			return nil, err
		}
		changed = append(changed, e...)
	}
	var out []Output
	if len(changed) > 0 {
		out = append(out, Broadcast{changed})
	}
	if u.Op == "refresh" {
		for _, at := range a.byName {
			at.markUnwritten()
			at.due = now
		}
	}
	return append(out, a.Wake(now)...), nil
}

// AllNodes as the node of an update means every known node.
const AllNodes = "*"

func (a *Attrs) update(now time.Time, name string, nodes []string, u api.AttrUpdate) ([]Entry, error) {
	at := a.byName[name]
	switch u.Op {
	case "refresh":
		return nil, nil
	case "update-delay":
		if at == nil {
			return nil, fmt.Errorf("cannot change the delay of attribute %s: it does not exist", name)
		}
	case "delete":
		if at == nil {
			return nil, nil
		}
	case "update", "update-both":
		if at == nil {
			if a.count >= maxAttributes {
				return nil, fmt.Errorf("cannot set attribute %s: the limit of %d values is reached", name, a.count)
			}
			at = &attribute{set: u.Set, private: u.Private, dampen: time.Duration(max(0, u.Dampen)) * time.Millisecond,
				values: make(map[string]*Entry)}
			a.byName[name] = at
		}
	default:
		return nil, fmt.Errorf("attribute %s: unknown operation %q", name, u.Op)
	}
	if (u.Op == "update-both" || u.Op == "update-delay") && u.Dampen >= 0 {
		at.dampen = time.Duration(u.Dampen) * time.Millisecond
		at.due = now
	}
	var changed []Entry
	for _, node := range nodes {
		if e := a.change(now, at, name, node, u); e != nil {
			changed = append(changed, *e)
		}
	}
	return changed, nil
}

// change sets one value and returns the entry to broadcast, nil when nothing changed.
func (a *Attrs) change(now time.Time, at *attribute, name, node string, u api.AttrUpdate) *Entry {
	old := at.values[node]
	value, deleted := u.Value, u.Op == "delete"
	switch {
	case u.Op == "update-delay":
		if old == nil {
			return nil
		}
		value, deleted = old.Value, old.Deleted
	case deleted:
		if old == nil || old.Deleted {
			return nil
		}
		value = ""
	default:
		value = expand(value, old)
		// Values that differ only in case are equal, as in Pacemaker.
		if old != nil && !old.Deleted && strings.EqualFold(old.Value, value) && u.Op == "update" {
			return nil
		}
	}
	// After a restart the others still have what this node has set before, and its counter begins anew. The clock keeps it
	// ahead of them.
	a.counter = max(a.counter+1, readCounter(now))
	e := Entry{Name: name, Node: node, Value: value, Deleted: deleted, Version: Version{a.counter, a.local},
		Set: at.set, Dampen: at.dampen.Milliseconds(), Private: at.private, Incarnation: a.incarnations[node]}
	if name == Connected {
		e.Version.Counter = a.versionRecord(old, deleted)
	}
	a.store(now, at, e)
	return &e
}

func readCounter(now time.Time) uint64 { return uint64(max(0, now.UnixMilli())) }

// infinity caps what increments make.
const infinity = 1000000

// expand resolves "value++" and "value+=N" against the old value, which counts 0 when it is not a number.
func expand(value string, old *Entry) string {
	step, ok := 1, value == "value++"
	if s, cut := strings.CutPrefix(value, "value+="); cut {
		step, ok = score(s), true
	}
	if !ok {
		return value
	}
	n := 0
	if old != nil && !old.Deleted {
		n = score(old.Value)
	}
	n = min(n+step, infinity)
	if n == infinity {
		return "INFINITY"
	}
	return strconv.Itoa(n)
}

func score(s string) int {
	switch strings.TrimPrefix(s, "+") {
	case "INFINITY":
		return infinity
	case "-INFINITY":
		return -infinity
	}
	n, err := strconv.Atoi(s)
	if err != nil {
		return 0
	}
	return max(-infinity, min(infinity, n))
}

func (a *Attrs) store(now time.Time, at *attribute, e Entry) {
	if old := at.values[e.Node]; old != nil {
		*old = e
	} else {
		a.count++
		at.values[e.Node], at.sorted = &e, slices.Insert(at.sorted, at.search(e.Node), &e)
	}
	delete(at.written, e.Node)
	a.changes.add(e)
	if e.Node == a.local || e.Node == api.ClusterScope || a.isRemote(e.Node) {
		a.own++
	}
	a.touch(now, at)
}

// touch restarts the dampening of a changed attribute.
func (a *Attrs) touch(now time.Time, at *attribute) {
	if at.private {
		return
	}
	at.dirty = true
	at.due = now.Add(at.dampen)
}

// Forget drops a node's values, because it left or was lost: transient means until then.
func (a *Attrs) Forget(node string) {
	if node == a.local {
		a.own++
	}
	for name := range a.byName {
		a.drop(name, node)
	}
}

// drop removes a value from this copy only.
func (a *Attrs) drop(name, node string) {
	at := a.byName[name]
	if at.values[node] != nil {
		delete(at.values, node)
		at.sorted = slices.Delete(at.sorted, at.search(node), at.search(node)+1)
		a.count--
	}
	if len(at.values) == 0 {
		delete(a.byName, name)
	}
}

// SetWriter makes this node the one that writes to the CIB, or not. A new writer writes everything, but lets
// the dampening of a recent change run out: the fault that changed the writer may have caused that change too.
func (a *Attrs) SetWriter(now time.Time, writer bool) []Output {
	if writer && !a.writer {
		a.changes = changeLog{} // the members get all attributes when they join
		for _, at := range a.byName {
			at.markUnwritten()
		}
	}
	a.writer = writer
	return a.Wake(now)
}

func (at *attribute) markUnwritten() { at.dirty, at.written = !at.private, nil }

// Wake writes what is due.
func (a *Attrs) Wake(now time.Time) []Output {
	if !a.writer {
		return nil
	}
	var due []string
	for name, at := range a.byName {
		if at.dirty && !now.Before(at.due) {
			at.dirty, due = false, append(due, name)
		}
	}
	slices.Sort(due)
	var values []Entry
	for _, name := range due {
		values = a.appendUnwritten(values, a.byName[name])
	}
	if values == nil {
		return nil
	}
	return []Output{Write{values}}
}

// Deadline is when Wake has something to write, zero for never.
func (a *Attrs) Deadline() time.Time {
	var next time.Time
	if !a.writer {
		return next
	}
	for _, at := range a.byName {
		if at.dirty && (next.IsZero() || at.due.Before(next)) {
			next = at.due
		}
	}
	return next
}

// Get is the value of an attribute on a node.
func (a *Attrs) Get(name, node string) (string, bool) {
	if at := a.byName[name]; at != nil {
		if e := at.values[node]; e != nil && !e.Deleted {
			return e.Value, true
		}
	}
	return "", false
}

// Query lists values. An empty name or node matches all. known tells whether the attribute exists at all: one
// whose values were all deleted does.
func (a *Attrs) Query(name, node string) (values []api.AttrValue, known bool) {
	for _, n := range a.names() {
		if name != "" && n != name {
			continue
		}
		at := a.byName[n]
		for _, e := range at.sorted {
			known = true
			if !e.Deleted && (node == "" || node == e.Node) {
				values = append(values, api.AttrValue{Name: n, Node: e.Node, Value: e.Value, Private: at.private})
			}
		}
	}
	return values, known
}

// All are the entries that a joining node needs, deletions included.
func (a *Attrs) All() []Entry {
	var out []Entry
	for _, n := range a.names() {
		for _, e := range a.byName[n].sorted {
			out = append(out, *e)
		}
	}
	return out
}

func (a *Attrs) names() []string {
	out := make([]string, 0, len(a.byName))
	for n := range a.byName {
		out = append(out, n)
	}
	slices.Sort(out)
	return out
}

// search returns the place of a node in sorted.
func (at *attribute) search(node string) int {
	i, _ := slices.BinarySearchFunc(at.sorted, node, func(e *Entry, node string) int { return cmp.Compare(e.Node, node) })
	return i
}
