package crmd

import (
	"context"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/crmd/store/content"
)

// branch is the epoch of the configuration log that this node follows, the one before it, and what the configuration and the version of the
// cluster file were when the epoch began. The configuration is nil when that was before this crmd started.
type branch struct {
	epoch, before uint64
	base          *cibxml.Element
	file          uint64
}

// fork is a branch as the node that began it tells others.
type fork struct {
	Epoch  uint64 `json:"epoch"`
	Before uint64 `json:"before"`
	Base   string `json:"base"`
	File   uint64 `json:"file"`
}

// note notices the beginning of a new epoch.
func (r *raft) note(c *content.Content) {
	if b := r.branch.Load(); b.epoch != c.Epoch {
		r.branch.Store(&branch{c.Epoch, b.epoch, c.Doc, c.File.Version})
	}
}

func (r *raft) fork() fork {
	b := r.branch.Load()
	f := fork{Epoch: b.epoch, Before: b.before, File: b.file}
	if b.base != nil {
		f.Base = b.base.Compact()
	}
	return f
}

// leftBehind names the changes of this node's configuration that were not in the log when another node started it anew from the epoch that this one
// has. The survivor may have heard of none of them: those who acknowledged them were lost right afterwards. It is nil when there are none,
// and when that node does not know any more.
func (r *raft) leftBehind(have, epoch uint64, doc *cibxml.Element) []string {
	by := r.nodeNamed(content.BegunBy(epoch))
	if v := r.view(); v == nil || !hasMember(v, by) {
		return nil
	}
	ctx, cancel := context.WithTimeout(r.tasks.ctx, forkTimeout)
	defer cancel()
	var f fork
	if err := r.client(by).Call(ctx, http.MethodGet, pathFork, nil, &f); err != nil || f.Epoch != epoch || f.Before != have {
		return nil
	}
	base, err := cibxml.Parse(f.Base)
	if err != nil {
		return nil
	}
	if cib.VersionOf(doc).Compare(cib.VersionOf(base)) <= 0 {
		base = doc // the survivor had all of it
	}
	return r.since(base, f.File, doc)
}

// since names what this node has changed since a configuration and a version of the cluster file.
func (r *raft) since(base *cibxml.Element, file uint64, doc *cibxml.Element) []string {
	list := changes(base, doc)
	if f := r.store.File(); f.Version > file {
		list = append(list, fmt.Sprintf("cluster file version %d, which is saved in %s", f.Version, r.keepFile(f.Text)))
	}
	return list
}

// forkTimeout is short: the DC waits for this node.
const forkTimeout = time.Second

// parting says what this node gives up when it discards its log for that of a later epoch. Its configuration is kept
// among the scheduler's inputs, which make room by themselves.
func (r *raft) parting(have, epoch uint64) string {
	doc := r.store.Document()
	if doc == nil {
		return fmt.Sprintf("the cluster continued without %s: fetching the configuration again", r.node)
	}
	kept := fmt.Sprintf("version %s%s, is saved in %s", content.Version(doc), writer(doc), r.keep(doc))
	if content.Number(have) != content.Number(epoch) {
		if list := r.leftBehind(have, epoch, doc); len(list) > 0 {
			kept += "; its last changes did not reach the others and are LOST: " + strings.Join(list, ", ")
		}
		return fmt.Sprintf("the cluster continued without %s (epoch %s, here %s): fetching the configuration again; "+
			"this node's copy, %s",
			r.node, content.EpochText(epoch), content.EpochText(have), kept)
	}
	// Both epochs have the same number and began apart: whatever was written since is in one of them only.
	lost := "its later changes are LOST"
	if b := r.branch.Load(); b != nil && b.epoch == have && b.base != nil {
		lost = "it had no changes since version " + content.Version(b.base)
		if list := r.since(b.base, b.file, doc); len(list) > 0 {
			lost = fmt.Sprintf("its changes since version %s are LOST: %s", content.Version(b.base), strings.Join(list, ", "))
		}
	}
	return fmt.Sprintf("two partitions continued independently, and the one with %s wins: the raft log that %s "+
		"bootstrapped is discarded, %s; its configuration, %s",
		r.nodeNamed(content.BegunBy(epoch)), r.nodeNamed(content.BegunBy(have)), lost, kept)
}

func (r *raft) nodeNamed(id uint16) string {
	if v := r.view(); v != nil {
		for _, n := range v.Nodes {
			if n.ID == api.NodeID(id) {
				return n.Name
			}
		}
	}
	return fmt.Sprintf("node %d", id)
}

// writer is who wrote a configuration last, as far as it says.
func writer(doc *cibxml.Element) string {
	out := ""
	for _, a := range [][2]string{{" by ", "update-user"}, {" with ", "update-client"}, {" on ", "update-origin"}, {" at ", "cib-last-written"}} {
		if v := doc.Get(a[1]); v != "" {
			out += a[0] + v
		}
	}
	if out == "" {
		return ""
	}
	return ", last written" + out
}

// maxLost bounds the changes that are named; the others are counted.
const maxLost = 20

// changes names the places at which two configurations differ. Values may be secrets.
func changes(from, to *cibxml.Element) []string {
	p := cib.Diff(from.Child("configuration"), to.Child("configuration"), cib.DiffOptions{NoVersions: true})
	if p == nil {
		return nil
	}
	var out []string
	for _, c := range p.Changes {
		at := strings.TrimPrefix(c.Path, "/configuration/")
		if c.Op == cib.ChangeCreate && c.Node != nil {
			at += fmt.Sprintf("/%s[@id='%s']", c.Node.Name, c.Node.ID())
		}
		out = append(out, string(c.Op)+" "+at)
	}
	if n := len(out); n > maxLost {
		out = append(out[:maxLost], fmt.Sprintf("%d more", n-maxLost))
	}
	return out
}
