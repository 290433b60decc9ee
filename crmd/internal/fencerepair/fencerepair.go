// Package fencerepair describes provisional changes of the fencing configuration.
//
// A partition without a raft majority can write only after it has fenced the others, so it must be able to correct its
// fence devices without raft. Both sides of a partition may: a repair starts no service, and only makes the fence
// possible that decides between them.
package fencerepair

import (
	"crypto/sha256"
	"fmt"
	"slices"

	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
)

// Repair is a change of fence devices, their locations or the fencing levels that is not committed yet.
type Repair struct {
	Request string `json:"request"` // the ID of the client's request, with its author
	// Before and After are digests of the fencing configuration.
	Before string `json:"before"`
	After  string `json:"after"`
	Patch  string `json:"patch"`
}

// New returns the change between two CIBs, nil unless it changes the fencing configuration and nothing else.
func New(request string, before, after *cibxml.Element) *Repair {
	was, restBefore := split(before)
	is, restAfter := split(after)
	if was == is || !restBefore.Equal(restAfter) {
		return nil
	}
	patch := cib.Diff(cibxml.New("cib").Append(before.Child("configuration")),
		cibxml.New("cib").Append(after.Child("configuration")), cib.DiffOptions{AttributeOrder: true, NoVersions: true})
	return &Repair{Request: request, Before: was, After: is, Patch: patch.XML().Compact()}
}

// Digest identifies the fencing configuration of a CIB.
func Digest(doc *cibxml.Element) string {
	digest, _ := split(doc)
	return digest
}

// Apply returns a CIB with the repair.
func (r Repair) Apply(doc *cibxml.Element) (*cibxml.Element, error) {
	patch, err := cibxml.Parse(r.Patch)
	if err != nil {
		return nil, err
	}
	return cib.ApplyPatch(doc, patch, false)
}

// ListMissing returns those of a node's repairs, oldest first, that a CIB lacks. They conflict with it if its fencing
// configuration was changed in another way meanwhile.
func ListMissing(repairs []Repair, doc *cibxml.Element) (missing []Repair, conflict bool) {
	digest := Digest(doc)
	for i, r := range slices.Backward(repairs) {
		if r.After == digest {
			repairs = repairs[i+1:]
			break
		}
	}
	return repairs, len(repairs) > 0 && repairs[0].Before != digest
}

// split returns the digest of the fencing configuration, and the configuration without it.
func split(doc *cibxml.Element) (digest string, rest *cibxml.Element) {
	devices := make(map[string]bool)
	for e := range cib.Section(doc, "resources").Tags("template") {
		devices[e.ID()] = e.Get("class") == "stonith"
	}
	var parts []string
	var strip func(*cibxml.Element) *cibxml.Element
	strip = func(parent *cibxml.Element) *cibxml.Element {
		var kept []*cibxml.Element
		for e := range parent.Tags() {
			switch {
			case e.Get("class") == "stonith", devices[e.Get("template")], e.IsTag("fencing-topology"),
				e.IsTag("rsc_location") && devices[e.Get("rsc")]:
				devices[e.ID()], parts = e.ID() != "", append(parts, e.Compact())
			case slices.Contains([]string{"resources", "constraints", "clone", "group"}, e.Name):
				kept = append(kept, strip(e))
			default:
				kept = append(kept, e)
			}
		}
		return cibxml.New(parent.Name, "id", parent.ID()).WithChildren(kept)
	}
	if conf := doc.Child("configuration"); conf != nil {
		rest = strip(conf)
	}
	slices.Sort(parts)
	return fmt.Sprintf("%x", sha256.Sum256(fmt.Append(nil, parts))), rest
}
