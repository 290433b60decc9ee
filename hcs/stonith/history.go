package stonith

import (
	"context"
	"net/http"
	"net/url"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/hcs/complete"
	"github.com/holdfast-ha/holdfast/hcs/render"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/hcs/verb"
)

// history has below it what pcs calls its parts; hcs stonith history NODE needs no more words.
func history(s *session.Session) *cobra.Command {
	clear := false
	v := verb.Verb{
		Use: "history [NODE]", Short: "Show which nodes were fenced, when, by whom and why", Min: 0, Max: 1, Complete: complete.First(complete.Nodes(s)),
		Flags: func(f *pflag.FlagSet) { f.BoolVar(&clear, "clear", false, "clear the finished entries instead") },
		Run: func(ctx context.Context, args []string) error {
			if clear {
				return forget(ctx, s, args)
			}
			return showHistory(ctx, s, args)
		},
	}
	c := verb.New(v)
	v.Use, v.Flags = "show [NODE]", nil
	v.Run = func(ctx context.Context, args []string) error { return showHistory(ctx, s, args) }
	show := verb.New(v)
	v.Use, v.Short = "cleanup [NODE]", "Clear the finished entries of the fencing history"
	v.Long = "This also ends the quarantine of nodes that were fenced too often."
	v.Run = func(ctx context.Context, args []string) error { return forget(ctx, s, args) }
	c.AddCommand(show, verb.New(v), verb.New(verb.Verb{
		Use: "update", Short: "Show the history; it always covers all nodes", Min: 0, Max: 0,
		Run: func(ctx context.Context, args []string) error { return showHistory(ctx, s, args) },
	}))
	return c
}

// of is the path of the history, of one node where one is named.
func of(args []string) string {
	if len(args) == 1 {
		return api.PathFenceHistory + "?target=" + url.QueryEscape(args[0])
	}
	return api.PathFenceHistory
}

func forget(ctx context.Context, s *session.Session, args []string) error {
	fencer := s.Fencer()
	defer fencer.Close()
	if err := fencer.Call(ctx, http.MethodDelete, of(args), nil, nil); err != nil {
		return err
	}
	s.Say("The history is cleared.")
	return nil
}

func showHistory(ctx context.Context, s *session.Session, args []string) error {
	fencer := s.Fencer()
	defer fencer.Close()
	list := []api.FenceEvent{}
	if err := fencer.Call(ctx, http.MethodGet, of(args), nil, &list); err != nil {
		return err
	}
	if s.JSON {
		return s.PrintJSON(list)
	}
	events(s, list)
	return nil
}

func events(s *session.Session, list []api.FenceEvent) {
	if len(list) == 0 {
		s.Say("Nothing was fenced.")
		return
	}
	t := render.NewTable(s, "time", "node", "action", "state", "by", "requested by", "took", "remarks")
	for _, e := range list {
		at, took := e.Result.Done, ""
		if at == 0 {
			at = e.At
		} else if e.Result.Started > 0 {
			took = render.Span(time.Duration(at-e.Result.Started) * time.Millisecond)
		}
		by := e.Result.Delegate
		if e.Result.Device != "" {
			by += " (" + e.Result.Device + ")"
		}
		word, remark := outcome(e)
		t.Row(render.C(render.Millis(at).In(s.Now().Location()).Format(time.DateTime)), render.C(e.Target), render.C(e.Action), word, render.C(by),
			render.C(e.Client+" on "+e.Origin), render.C(took), render.C(remark))
	}
	t.Write(s.Out)
}

func outcome(e api.FenceEvent) (render.Cell, string) {
	switch e.State {
	case "done":
		return render.T(render.Good, "done"), e.Result.Reason
	case "failed":
		return render.T(render.Bad, "failed"), why(e.Result)
	}
	return render.T(render.Attention, e.State), ""
}
