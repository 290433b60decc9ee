package build

import "github.com/holdfast-ha/holdfast/cib/cibxml"

// Database is a replicated database with its addresses.
type Database struct {
	Server Primitive // its id is that of the database
	Meta   []Pair    // more meta attributes of the clone
	// Write and Read are the addresses for writing and for reading. Without an id there is none.
	Write, Read Primitive
}

// Clone is the id of the clone around the servers of a database.
func (d Database) Clone() string { return d.Server.ID + "-clone" }

// Resources are the servers and the addresses.
func (d Database) Resources() []*cibxml.Element {
	meta := append([]Pair{{Name: "notify", Value: "true"}, {Name: "promotable", Value: "true"}}, d.Meta...)
	list := []*cibxml.Element{Clone(d.Clone(), meta, d.Server.Element())}
	for _, p := range []Primitive{d.Write, d.Read} {
		if p.ID != "" {
			list = append(list, p.Element())
		}
	}
	return list
}

// Constraints say where the addresses are: that for writing with the primary, and that for reading on a replica, or where the primary is as long as
// there is no replica.
func (d Database) Constraints(ids *IDs) (list []*cibxml.Element) {
	with := func(rsc, role, score string) *cibxml.Element {
		return Colocation{Rsc: rsc, Role: "Started", With: d.Clone(), WithRole: role, Score: score}.Element(ids)
	}
	after := func(action, rsc string) *cibxml.Element {
		return Order{First: d.Clone(), FirstAction: action, Then: rsc, ThenAction: "start"}.Element(ids)
	}
	if id := d.Write.ID; id != "" {
		list = append(list, with(id, "Promoted", "INFINITY"), after("promote", id))
	}
	if id := d.Read.ID; id != "" {
		list = append(list, with(id, "Started", "INFINITY"), with(id, "Unpromoted", "1000"), after("start", id),
			Location{ID: "location-" + id + "-unfit", Rsc: id, Rule: d.avoidUnfit}.Element(ids))
	}
	return list
}

// avoidUnfit keeps the read address off a replica whose agent reports that it cannot serve current data. The score
// outweighs the preference for replicas, so the address then goes to the primary.
func (d Database) avoidUnfit(id string) *cibxml.Element {
	return cibxml.New("rule", "id", id, "score", "-2000").Append(cibxml.New("expression", "id", id+"-expr",
		"attribute", "replication-"+d.Server.ID+".unfit", "operation", "defined"))
}
