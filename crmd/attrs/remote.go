package attrs

// Connected is a private attribute of a remote node. It is set from before the node gets its first action until its
// connection is stopped or it is fenced, so every later DC knows that resources may be running there.
//
// A remote node keeps no attributes itself. Every cluster node repeats and saves them like its own.
//
// The value is the node's address, or NoAddress for a guest and from an older DC. Values with an address and deletions
// are the node's durable record, which also outlasts a power loss.
const Connected = "#connected"

// NoAddress is the value of Connected that ends with a boot, as a guest does.
const NoAddress = "true"

// Boot is a private attribute of a remote node: the boot ID to which its other attributes belong.
const Boot = "#boot"

// versionRecord returns the counter for a change of Connected. A deletion only outranks the value that it deletes, so a
// partition that drains a node cannot undo what another one has recorded since.
func (a *Attrs) versionRecord(old *Entry, isDeletion bool) uint64 {
	if isDeletion {
		return old.Version.Counter + 1
	}
	a.counter++
	return a.counter
}

// ListDurable returns the entries that have to outlast a boot, sorted by node.
func (a *Attrs) ListDurable() (entries []Entry) {
	if at := a.byName[Connected]; at != nil {
		for _, e := range at.sorted {
			if e.IsDurable() {
				entries = append(entries, *e)
			}
		}
	}
	return entries
}

// IsDurable reports whether an entry outlasts a boot. It then says that a remote node is in use, or that it is clean.
func (e Entry) IsDurable() bool { return e.Name == Connected && e.Value != NoAddress }

// isRemote reports whether a node has ever been connected as a remote node.
func (a *Attrs) isRemote(node string) bool {
	at := a.byName[Connected]
	return at != nil && at.values[node] != nil
}

// appendUnwritten appends the values of all cluster nodes, and those of remote nodes that have changed.
func (a *Attrs) appendUnwritten(values []Entry, at *attribute) []Entry {
	for _, e := range at.sorted {
		if at.written[e.Node] {
			continue
		}
		if values = append(values, *e); a.isRemote(e.Node) {
			if at.written == nil {
				at.written = make(map[string]bool)
			}
			at.written[e.Node] = true
		}
	}
	return values
}

// ListConnected returns the remote nodes that may be running resources, sorted.
func (a *Attrs) ListConnected() (nodes []string) {
	if at := a.byName[Connected]; at != nil {
		for _, e := range at.sorted {
			if !e.Deleted {
				nodes = append(nodes, e.Node)
			}
		}
	}
	return nodes
}

// WasDisconnected reports whether a remote node was stopped cleanly or fenced, and has not been connected since.
func (a *Attrs) WasDisconnected(node string) bool { return a.Entry(Connected, node).Deleted }

// Entry returns the entry of an attribute on a node, the zero value if there is none.
func (a *Attrs) Entry(name, node string) Entry {
	if at := a.byName[name]; at != nil && at.values[node] != nil {
		return *at.values[node]
	}
	return Entry{}
}
