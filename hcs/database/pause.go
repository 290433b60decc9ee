package database

import (
	"context"
	"net/http"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/clusterfile/build"
	"github.com/holdfast-ha/holdfast/hcs/complete"
	"github.com/holdfast-ha/holdfast/hcs/edit"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/hcs/verb"
	"github.com/holdfast-ha/holdfast/resource-agents/arbitration"
)

func pause(s *session.Session) *cobra.Command {
	return verb.New(verb.Verb{
		Use: "pause NAME", Short: "Pause automatic failover",
		Min: 1, Max: 1, Complete: complete.Each(complete.Found(s, databases)),
		Long: `The cluster keeps monitoring the servers, and restarts a failed primary on the same node. hcs
database switchover still works. hcs database resume ends the pause.`,
		Run: func(ctx context.Context, args []string) error {
			x, err := find(ctx, s, args[0])
			if err != nil {
				return err
			}
			if err := setPaused(ctx, s, x.name, "true",
				"Automatic failover of "+x.name+" is paused until: hcs database resume "+x.name); err != nil {
				return err
			}
			if x, err = find(ctx, s, args[0]); err != nil { // another server may have been promoted meanwhile
				return err
			}
			// The agents take back the scores of the replicas with their next monitor. Until then one of them could be promoted.
			crm := s.CRM()
			defer crm.Close()
			scores, err := published(ctx, crm, "master-"+x.name)
			if err != nil {
				return err
			}
			for _, v := range scores {
				if score, _ := strconv.Atoi(v.Value); score <= 0 || v.Node == x.record.Primary { // 0 for -INFINITY
					continue
				}
				err := crm.Call(ctx, http.MethodPost, api.PathAttrs, api.AttrUpdate{Op: "update", Node: v.Node,
					Name: "master-" + x.name, Value: strconv.Itoa(arbitration.PromotionOnRequest), Dampen: -1}, nil)
				if err != nil {
					return err
				}
			}
			return nil
		},
	})
}

func resume(s *session.Session) *cobra.Command {
	return verb.New(verb.Verb{
		Use: "resume NAME", Short: "Resume automatic failover",
		Min: 1, Max: 1, Complete: complete.Each(complete.Found(s, databases)),
		Long: "The replicas may be promoted again after their next monitor, which is a few seconds later.",
		Run: func(ctx context.Context, args []string) error {
			x, err := find(ctx, s, args[0])
			if err != nil {
				return err
			}
			return setPaused(ctx, s, x.name, "", "Automatic failover of "+x.name+" is enabled again.")
		},
	})
}

func setPaused(ctx context.Context, s *session.Session, name, value, said string) error {
	_, err := s.Change(ctx, said, func(conf *cibxml.Element) (*cibxml.Element, error) {
		return edit.SetProperties(conf, []build.Pair{{Name: arbitration.PausedProperty(name), Value: value}}), nil
	})
	return err
}
