// Package revision describes committed configuration changes for the history: who made them, and what they changed.
package revision

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/clusterfile/outline"
	"github.com/holdfast-ha/holdfast/internal/redact"
)

// Key is the position of a change in the raft log. After a split brain, an index can occur in two epochs.
type Key struct {
	Epoch uint64 `json:"epoch"`
	Index uint64 `json:"index"`
	// At is the entry's time in Unix ms. It tells entries apart to which restored disks have given one position.
	// 0 matches any.
	At int64 `json:"at,omitempty"`
}

// Compare orders keys from old to new.
func (k Key) Compare(o Key) int {
	if k.At == 0 || o.At == 0 {
		k.At = o.At
	}
	return cmp.Or(cmp.Compare(k.Epoch, o.Epoch), cmp.Compare(k.Index, o.Index), cmp.Compare(k.At, o.At))
}

// State is the configuration at one point. Doc is nil before the cluster has one.
type State struct {
	Doc  *cibxml.Element
	File string
}

// Configuration returns the <configuration> without agent state.
func (s State) Configuration() *cibxml.Element {
	conf := s.Doc.Child("configuration")
	if conf == nil {
		return cibxml.New("configuration")
	}
	return cib.AgentStateOf(conf).Strip(conf)
}

func (s State) schema() string {
	if s.Doc == nil {
		return ""
	}
	return s.Doc.Get("validate-with")
}

// Digest identifies a state, apart from agent state and version counters.
func (s State) Digest() string {
	sum := sha256.Sum256([]byte(s.schema() + "\x00" + s.File + "\x00" + s.Configuration().Compact()))
	return hex.EncodeToString(sum[:12])
}

// Commit is a committed raft entry.
type Commit struct {
	Key           Key
	At            time.Time
	Request       string
	Before, After State
}

// IsRecorded reports whether a commit belongs into the history. Agent state changes too often, and is never rolled
// back. It counts only when a person edits it.
func (c Commit) IsRecorded() bool {
	switch {
	case c.After.Doc == nil:
		return false
	case c.Before.File != c.After.File || c.Before.schema() != c.After.schema():
		return true
	case c.Before.Doc.Child("configuration").Equal(c.After.Doc.Child("configuration")):
		return false
	}
	o, known := ParseOrigin(c.Request)
	return known && !o.Automatic() || !c.Before.Configuration().Equal(c.After.Configuration())
}

// Origin returns who made a commit. Without an origin in the request, the CIB's update-* attributes tell a part of it.
func (c Commit) Origin() Origin {
	if o, ok := ParseOrigin(c.Request); ok {
		return o
	}
	doc := c.After.Doc
	if doc.Child("configuration").Equal(c.Before.Doc.Child("configuration")) || doc.Get("update-client") == "" {
		return Origin{}
	}
	own := doc.Get("update-client") == "crmd" && c.Request == ""
	return Origin{Args: []string{doc.Get("update-client")},
		Author: api.Author{User: doc.Get("update-user"), Node: doc.Get("update-origin"), NodeUncertain: !own,
			Cluster: own}}
}

// Header is a revision without the configuration itself.
type Header struct {
	Key      Key          `json:"key"`
	Revision api.Revision `json:"revision"`
	// Before and After are the digests of the two states. They link revisions to a chain.
	Before string `json:"before"`
	After  string `json:"after"`
	// Private are the parameter names that the agents of the changed resources declare private.
	Private []string `json:"private,omitempty"`
}

// Describe makes the header of a commit. private returns the private parameters of the agents in a tree.
func Describe(c Commit, private func(*cibxml.Element) []string) Header {
	before, after := pruneUnchanged(c.Before.Doc.Child("configuration"), c.After.Doc.Child("configuration"))
	secrets := outline.Secrets{Private: slices.Concat(private(before), private(after))}.WithFile(c.Before.File)
	secrets = secrets.WithFile(c.After.File)

	o := c.Origin()
	var redactor redact.Redactor
	for _, conf := range []*cibxml.Element{before, after} {
		redactor.AddSecrets(secrets.Values(conf)...)
		redactor.AddPublicNames(outline.ListPublicNames(conf)...)
	}
	args := redact.Args(o.Args, secrets.Has)
	for i := range args {
		args[i] = redactor.Text(args[i])
	}
	o.Command = redact.Join(args)

	r := api.Revision{ID: c.Key.Index, Time: c.At.UnixMilli(), Version: cib.VersionOf(c.After.Doc).String(),
		Author: o.Author}
	r.Changes, r.Omitted = truncateChanges(Diff(c.Before, c.After, secrets))
	return Header{Key: c.Key, Revision: r, Before: c.Before.Digest(), After: c.After.Digest(), Private: secrets.Private}
}
