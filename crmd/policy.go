package crmd

import (
	"context"
	"log/slog"
	"reflect"
	"time"

	"github.com/holdfast-ha/holdfast/access"
	"github.com/holdfast-ha/holdfast/cib/acl"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/internal/ipc"
	"github.com/holdfast-ha/holdfast/internal/paths"
)

// policy says who may use the sockets of this node's daemons.
type policy struct {
	dirs  paths.Dirs
	snaps *snapshots
	log   *slog.Logger
}

// gate decides by this node's copy of the CIB. Before there is one, it decides by what an earlier crmd has told.
func (p *policy) gate(who ipc.Caller, needs ipc.Right) error {
	if doc := p.snaps.doc(); doc != nil {
		return access.Decide(acl.PolicyOf(doc), who, needs)
	}
	return access.Told(p.dirs)(who, needs)
}

// tell keeps corosyncd and fenced, which have no CIB, informed of who may do what, until ctx ends.
func (p *policy) tell(ctx context.Context) {
	var last *cibxml.Element
	var told *acl.Policy
	for {
		doc, next := p.snaps.cib()
		var retry <-chan time.Time
		if conf := doc.Child("configuration"); conf != nil && conf != last {
			last = conf
			if now := acl.PolicyOf(doc); told == nil || !reflect.DeepEqual(now, *told) {
				if err := access.Tell(p.dirs, now); err == nil {
					told = &now
				} else {
					p.log.Error("cannot notify corosyncd and fenced of an access control change", "err", err)
					last, retry = nil, time.After(time.Second)
				}
			}
		}
		select {
		case <-next:
		case <-retry:
		case <-ctx.Done():
			return
		}
	}
}
