// Package quorum is the command "quorum": votes, the options of votequorum, and the quorum device.
package quorum

import (
	"context"
	"strings"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/clusterfile"
	"github.com/holdfast-ha/holdfast/hcs/internal/fileedit"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/hcs/verb"
)

// Command is "quorum".
func Command(s *session.Session) *cobra.Command {
	return verb.Default(verb.Noun("quorum", "Show quorum, change votes and options, set up a quorum device", "",
		status(s), config(s), update(s), expectedVotes(s), votesCommand(s), unblock(s), device(s)), "config")
}

// subject names what these commands edit in the cluster file.
const subject = "votes and quorum"

// sections is what the file says about quorum.
func sections(f *fileedit.File) string {
	var b strings.Builder
	for _, block := range clusterfile.Blocks(f.Text) {
		if block.Key == "quorum" {
			b.WriteString(strings.TrimRight(block.Text, "\n") + "\n\n")
		}
	}
	return strings.TrimRight(b.String(), "\n")
}

func config(s *session.Session) *cobra.Command {
	return verb.New(verb.Verb{
		Use: "config", Short: "Show the quorum settings of the cluster file", Min: 0, Max: 0,
		Run: func(ctx context.Context, _ []string) error {
			f, err := fileedit.Load(ctx, s, subject)
			if err != nil {
				return err
			}
			text := sections(f)
			if s.JSON {
				return s.PrintJSON(map[string]string{"text": text})
			}
			if text == "" {
				text = "# the defaults: each node has one vote, more than half are needed"
			}
			s.Say("%s", text)
			return nil
		},
	})
}
