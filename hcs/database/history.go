package database

import (
	"context"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/hcs/complete"
	"github.com/holdfast-ha/holdfast/hcs/render"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/hcs/verb"
	"github.com/holdfast-ha/holdfast/internal/effective"
	"github.com/holdfast-ha/holdfast/resource-agents/arbitration"
)

// Promotion is an entry of a database's history as JSON.
type Promotion struct {
	Time    time.Time `json:"time"`
	Term    uint64    `json:"term"`
	Primary string    `json:"primary"`
	Why     string    `json:"why"`
}

func history(s *session.Session) *cobra.Command {
	return verb.New(verb.Verb{
		Use: "history NAME", Short: "Show which server was promoted when, and why", Min: 1, Max: 1, Complete: complete.Each(complete.Found(s, databases)),
		Long: "The term is the PostgreSQL timeline that the promotion started. The last 20 promotions are kept.",
		Run: func(ctx context.Context, args []string) error {
			x, err := find(ctx, s, args[0])
			if err != nil {
				return err
			}
			list := []Promotion{}
			t := render.NewTable(s, "time", "term", "primary", "why")
			options := effective.New(x.conf, s.Now()).Options()
			for _, turn := range arbitration.ParseHistory(options.Configured(arbitration.HistoryProperty(x.name))) {
				list = append(list, Promotion{turn.At, turn.Term, turn.Node, turn.Why})
				t.Text(turn.At.In(s.Now().Location()).Format("2006-01-02 15:04:05"), fmt.Sprint(turn.Term), turn.Node, turn.Why)
			}
			return t.Print(list, "No server of "+x.name+" has been promoted yet.")
		},
	})
}
