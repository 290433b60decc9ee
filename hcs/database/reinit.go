package database

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/hcs/complete"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/hcs/verb"
	"github.com/holdfast-ha/holdfast/resource-agents/arbitration"
)

// heard is how long the agent of a replica may take to see a wish. It looks with every monitor.
const heard = time.Minute

func reinit(s *session.Session) *cobra.Command {
	return verb.New(verb.Verb{
		Use: "reinit NAME NODE", Short: "Rebuild a replica from a base backup of the primary",
		Min: 2, Max: 2, Complete: complete.Each(complete.Found(s, databases), complete.Nodes(s)),
		Long: `The replica's data on NODE is deleted and replaced with a base backup of the primary. The command
returns when the backup has started; hcs database status shows when it is complete.`,
		Run: func(ctx context.Context, args []string) error {
			name, node := args[0], args[1]
			x, err := find(ctx, s, name)
			if err != nil {
				return err
			}
			m, err := x.replica(node)
			if err != nil {
				return err
			}
			if err := s.Confirm("Delete the database of " + name + " on " + node + " and copy it from " + x.primary() + "?"); err != nil {
				return err
			}
			m.Renew = true
			ctx, cancel := context.WithTimeout(ctx, heard)
			defer cancel()
			crm := s.CRM()
			defer crm.Close()
			for {
				err := crm.Call(ctx, http.MethodPost, api.PathAttrs, api.AttrUpdate{Op: "update", Name: arbitration.Property(name), Node: node, Value: m.Text(), Dampen: -1, Private: true}, nil)
				if err != nil {
					return err
				}
				// A monitor that was under way has overwritten the wish.
				for overwritten := false; !overwritten; {
					select {
					case <-ctx.Done():
						if errors.Is(ctx.Err(), context.DeadlineExceeded) {
							return session.Fail(api.CodeTimeout, "the agent on %s has not responded within %v; is "+
								"%s running there? See: hcs database status %s", node, heard, name, name)
						}
						return ctx.Err()
					case <-time.After(200 * time.Millisecond):
					}
					if x, err = find(ctx, s, name); err != nil {
						return err
					}
					now := x.member(node)
					if now != nil && !now.Renew && now.Actual().Term == 0 {
						s.Say("Started a base backup of %s to %s.", name, node)
						return nil
					}
					overwritten = now != nil && !now.Renew
				}
			}
		},
	})
}

// replica is the member on a node, if it can be copied anew.
func (x *set) replica(node string) (arbitration.Member, error) {
	m := x.member(node)
	switch {
	case x.primary() == "":
		return arbitration.Member{}, session.Fail(api.CodeError,
			"%s has no primary to take a base backup from. Why: hcs explain %s", x.name, x.name)
	case node == x.primary():
		return arbitration.Member{}, session.Fail(api.CodeUsage, "%s is the primary of %s; only a replica can be "+
			"reinitialized. See: hcs database switchover %s", node, x.name, x.name)
	case m == nil || m.Dead:
		return arbitration.Member{}, session.Fail(api.CodeNoSuchObject, "%s is not running on %s", x.name, node)
	case m.IsReplaying():
		return arbitration.Member{}, session.Fail(api.CodeError,
			"the server of %s on %s is replaying its WAL; wait until it is done", x.name, node)
	case m.Actual().Term == 0:
		return arbitration.Member{}, session.Fail(api.CodeExists, "a base backup of %s to %s is already in progress",
			x.name, node)
	}
	return *m, nil
}

func (x *set) member(node string) *arbitration.Member {
	if i := slices.IndexFunc(x.members, func(m arbitration.Member) bool { return m.Node == node }); i >= 0 {
		return &x.members[i]
	}
	return nil
}
