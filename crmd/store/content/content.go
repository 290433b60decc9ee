// Package content is the state machine that crmd's store replicates. It consists of the configuration, and of a function
// that applies a change to it.
package content

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"slices"

	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
)

// Content is what all nodes of the cluster agree on. It is immutable, so readers need no lock: Apply makes a new one. The
// zero value belongs to a node that has not received the cluster's configuration yet.
type Content struct {
	// Index is the position in the log of the last entry that is contained.
	Index uint64
	// Doc is the <cib> without status; nil before the first one was written.
	Doc  *cibxml.Element
	File File
	// Epoch rises when survivors continue without a majority and start the cluster's log anew, see NextEpoch. A node with a
	// lower epoch has to discard its log. 0 means that the log was never used.
	Epoch uint64
	// Tokens are the join tokens that are valid, by id.
	Tokens []Token
	// Trial is a change that waits for its confirmation, nil when none does.
	Trial *Trial
}

// File is the cluster file. Version rises by one with each change; 0 means that there is no file.
type File struct {
	Version uint64
	Text    string
}

// Token lets a machine join. The secret itself is not stored.
type Token struct {
	ID      string
	Hash    [32]byte // of the secret, see crmd/admission
	Expires int64    // Unix ms
}

// Token returns the token with that id.
func (c *Content) Token(id string) (Token, bool) {
	i, found := c.findToken(id)
	if !found {
		return Token{}, false
	}
	return c.Tokens[i], true
}

func (c *Content) findToken(id string) (int, bool) {
	return slices.BinarySearchFunc(c.Tokens, id, func(t Token, id string) int { return cmp.Compare(t.ID, id) })
}

// Version is the version admin_epoch.epoch.num_updates of a <cib>; "" for nil.
func Version(doc *cibxml.Element) string {
	if doc == nil {
		return ""
	}
	return cib.VersionOf(doc).String()
}

// PatchFunc applies a patch to a document. Its result may depend only on its arguments, because every node applies each
// patch by itself.
type PatchFunc func(doc *cibxml.Element, patch string) (*cibxml.Element, error)

// ApplyPatch is the PatchFunc for what NewPatch makes.
func ApplyPatch(doc *cibxml.Element, patch string) (*cibxml.Element, error) {
	diff, err := cibxml.Parse(patch)
	if err != nil {
		return nil, err
	}
	return cib.ApplyPatch(doc, diff, true)
}

// NewPatch returns the change from one document to another whose version is higher. It is fast when the documents share
// subtrees. If the difference cannot be expressed as a patch, the change is a Replace.
func NewPatch(from, to *cibxml.Element) Change {
	replace := Replace{Base: cmp.Or(Version(from), NoDocument), Doc: to}
	if from == nil {
		return replace
	}
	diff := cib.Diff(from, to, cib.DiffOptions{AttributeOrder: true})
	if diff == nil {
		return replace
	}
	p := Patch{Base: Version(from), Version: Version(to), Diff: diff.XML().Compact()}
	if made, err := ApplyPatch(from, p.Diff); err != nil || !made.Equal(to) {
		return replace
	}
	return p
}

// ErrStale is the result of a change that was made for an old version. Nothing was changed; read the configuration again
// and repeat.
var ErrStale = errors.New("the configuration has changed in the meantime")

// ErrNoToken is the result of removing a token that does not exist, for example because another machine has used it.
var ErrNoToken = errors.New("no such join token")

func stale(what, base, have string) error {
	return fmt.Errorf("%s is based on version %s, but the current version is %s: %w",
		what, orNone(base), orNone(have), ErrStale)
}

func orNone(version string) string { return cmp.Or(version, "none") }

// Apply returns the content after the change at log position index. An error is the result of the change, and every node
// gets the same one. In that case only the index of the content changes.
func (c *Content) Apply(index uint64, change Change, patch PatchFunc) (*Content, error) {
	next := *c
	next.Index = index
	err := change.apply(&next, patch)
	if err != nil {
		next = *c
		next.Index = index
	}
	return &next, err
}

// Equal reports whether two contents are the same, apart from their index.
func (c *Content) Equal(o *Content) bool {
	return c.File == o.File && c.Epoch == o.Epoch && c.Doc.Equal(o.Doc) && c.Trial.equal(o.Trial) &&
		slices.EqualFunc(c.Tokens, o.Tokens, func(a, b Token) bool {
			return a.ID == b.ID && a.Expires == b.Expires && bytes.Equal(a.Hash[:], b.Hash[:])
		})
}
