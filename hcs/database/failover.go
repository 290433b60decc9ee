package database

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/clusterfile/build"
	"github.com/holdfast-ha/holdfast/hcs/complete"
	"github.com/holdfast-ha/holdfast/hcs/edit"
	"github.com/holdfast-ha/holdfast/hcs/render"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/hcs/state"
	"github.com/holdfast-ha/holdfast/hcs/verb"
	"github.com/holdfast-ha/holdfast/internal/effective"
	"github.com/holdfast-ha/holdfast/resource-agents/arbitration"
)

// promotion is how long a promotion may take: the server's next monitor comes first, and other servers may have to be copied.
const promotion = 3 * time.Minute

// Left is a server that could go on without the newest commits, as JSON.
type Left struct {
	Node     string `json:"node"`
	Term     uint64 `json:"term"`
	Position string `json:"position"`
	// Commit is when the newest commit was made that it has, if that is known.
	Commit *time.Time `json:"commit,omitempty"`
}

// Given is what failover prints with --json.
type Given struct {
	Database string   `json:"database"`
	Primary  string   `json:"primary"`
	Missing  []string `json:"missing"` // had the newest commits
	Left     []Left   `json:"left"`    // the best first
}

func failover(s *session.Session) *cobra.Command {
	return verb.New(verb.Verb{
		Use: "failover NAME [NODE]", Short: "Force a failover with data loss, when the servers with the newest " +
			"commits are gone for good", Min: 1, Max: 2,
		Complete: complete.Each(complete.Found(s, databases), complete.Nodes(s)),
		Long: `No server is promoted while the newest commits may exist only on missing servers. If those will
never return, this command gives up the commits that only they have. The most advanced remaining server (newest
term, then most WAL) becomes the primary, or NODE if it is given. The command first shows each server's position,
and asks for confirmation.

A server that returns later follows the new primary, and loses its extra commits.`,
		Flags: func(f *pflag.FlagSet) { verb.Wait(s, f) },
		Run: func(ctx context.Context, args []string) error {
			x, err := find(ctx, s, args[0])
			if err != nil {
				return err
			}
			node := ""
			if len(args) == 2 {
				node = edit.NodeName(x.conf, args[1])
			}
			g, err := x.goOn(ctx, s, node)
			if s.JSON && err == nil {
				return s.PrintJSON(g)
			}
			return err
		},
	})
}

// goOn makes a node the primary, or the best one, and gives up what only lost servers have.
func (x *set) goOn(ctx context.Context, s *session.Session, node string) (g Given, err error) {
	heir, err := x.heir(node)
	if err != nil {
		return g, err
	}
	g = Given{x.name, heir.Node, x.awaited(), x.left(ctx, s)}
	if err := x.silent(ctx, s, g.Missing); err != nil {
		return g, err
	}
	if err := x.lament(s, g); err != nil {
		return g, err
	}
	if err := s.Confirm(
		"Make " + heir.Node + " the primary of " + x.name + ", and lose every commit that it lacks?"); err != nil {
		return g, err
	}
	if err := x.giveUp(ctx, s, heir, g.Missing); err != nil {
		return g, err
	}
	if !session.Until(ctx, cmp.Or(s.Wait, promotion), func() bool { now, err := find(ctx, s, x.name); return err == nil && now.primary() == heir.Node }) {
		return g, session.Fail(api.CodeTimeout, "%s is not the primary yet. The decision is recorded, and the "+
			"cluster promotes it as soon as it can. Why not yet: hcs explain %s", heir.Node, x.name)
	}
	s.Say("%s is now the primary of %s.", heir.Node, x.name)
	return g, nil
}

// GoOnWithout has all databases go on that have no primary because only lost nodes may have their newest commits. It returns what was given up.
func GoOnWithout(ctx context.Context, s *session.Session, lost []string) ([]Given, error) {
	given := []Given{}
	doc, err := s.Document(ctx)
	if err != nil {
		return nil, err
	}
	for _, name := range databases(doc.Child("configuration")) {
		g, err := goOnWithout(ctx, s, name, lost)
		if session.Code(err) == api.CodeOld {
			// The last change that the lost nodes made may take effect only now that this side writes the configuration again.
			s.Say("The state of %s has changed in the meantime.\n", name)
			g, err = goOnWithout(ctx, s, name, lost)
		}
		if err != nil {
			return given, err
		}
		if g != nil {
			given = append(given, *g)
		}
	}
	return given, nil
}

// goOnWithout does that for one database. It returns nil if nothing had to be given up.
func goOnWithout(ctx context.Context, s *session.Session, name string, lost []string) (*Given, error) {
	var x *set
	var err error
	stuck := false
	// The other servers may have been stopped for want of quorum. The best of them is known when all of them run again.
	session.Until(ctx, cmp.Or(s.Wait, promotion), func() bool {
		if x, err = find(ctx, s, name); err != nil {
			return false
		}
		missing := x.awaited()
		stuck = missing != nil && len(x.able()) > 0 && !slices.ContainsFunc(missing, func(node string) bool { return !slices.Contains(lost, node) })
		return x.record.Generation == 0 || x.primary() != "" || stuck
	})
	switch {
	case err != nil:
		return nil, err
	case x.record.Generation == 0 || x.primary() != "":
		return nil, nil
	case !stuck:
		return nil, session.Fail(api.CodeTimeout, "%s has no primary yet%s. Why: hcs explain %s", name, x.wayOut(), name)
	}
	g, err := x.goOn(ctx, s, "")
	return &g, err
}

// wayOut names this command where nothing else helps.
func (x *set) wayOut() string {
	if x.record.Generation == 0 || x.primary() != "" || x.awaited() == nil {
		return ""
	}
	return ": the newest commits may be only on " + strings.Join(x.awaited(), " or ") + ". If that is gone for good: hcs database failover " + x.name
}

// able are the servers that run and have the database, the best first.
func (x *set) able() []arbitration.Member {
	var list []arbitration.Member
	for _, m := range x.members {
		if !m.Dead && m.Actual().Term != 0 {
			list = append(list, m.Actual())
		}
	}
	slices.SortStableFunc(list, arbitration.Newest)
	return list
}

// heir is the server that goes on, if there is no better way.
func (x *set) heir(node string) (arbitration.Member, error) {
	fit := x.able()
	i := 0
	if node != "" {
		i = slices.IndexFunc(fit, func(m arbitration.Member) bool { return m.Node == node })
	}
	fail := func(format string, args ...any) (arbitration.Member, error) {
		return arbitration.Member{}, session.Fail(api.CodeError, format, args...)
	}
	switch {
	case x.primary() != "":
		return fail("%s is the primary of %s, so no failover is needed. To make another server the primary: hcs "+
			"database switchover %s", x.primary(), x.name, x.name)
	case x.record.Generation == 0:
		return fail("%s has never had a primary. The first promotion needs all of its nodes; remove those that will "+
			"never join: hcs node remove NODE", x.name)
	case x.awaited() == nil:
		return fail("no commit has to be lost: the remaining servers of %s have them all, and one will be promoted. "+
			"Why not yet: hcs explain %s", x.name, x.name)
	case len(fit) == 0:
		return fail("no running server of %s has the database. Start one, or restore a backup into its data "+
			"directory. Why none is running: hcs explain %s", x.name, x.name)
	case i < 0:
		return fail("%s is not running on %s, or has no data there; see: hcs database status %s", x.name, node, x.name)
	}
	return fit[i], nil
}

// left is what the servers have that are there.
func (x *set) left(ctx context.Context, s *session.Session) (list []Left) {
	crm := s.CRM()
	defer crm.Close()
	commits, _ := published(ctx, crm, arbitration.CommitAttribute(x.name)) // only for people
	for _, m := range x.able() {
		l := Left{Node: m.Node, Term: m.Term, Position: position(m)}
		for _, v := range commits {
			at, where, _ := strings.Cut(v.Value, " ")
			if seconds, err := strconv.ParseInt(at, 10, 64); err == nil && v.Node == m.Node && where == strconv.FormatUint(m.Position, 10) {
				t := time.Unix(seconds, 0).In(s.Now().Location())
				l.Commit = &t
			}
		}
		list = append(list, l)
	}
	return list
}

// silent refuses as long as a server that is to be given up may still work: there would be two primaries.
func (x *set) silent(ctx context.Context, s *session.Session, missing []string) error {
	doc, err := s.Document(ctx)
	if err != nil {
		return err
	}
	cluster := state.Read(doc, s.Now())
	for _, name := range missing {
		n := cluster.Node(name)
		switch m := x.member(name); {
		case m != nil && m.IsReplaying():
			return session.Fail(api.CodeError, "the server on %s is replaying its WAL. It will then have the newest "+
				"commits, so none has to be lost", name)
		case n == nil || m != nil: // it is removed, or says itself that it has stopped or has no data
		case n.Unclean:
			return session.Fail(api.CodeUnsafe, "%s is lost and not fenced, so its server may still be running. "+
				"Make sure that it is off, then: hcs stonith confirm %s", name, name)
		case slices.ContainsFunc(n.Runs, func(id string) bool { id, _, _ = strings.Cut(id, ":"); return id == x.name }):
			return session.Fail(api.CodeUnsafe,
				"the server on %s may still be running. Stop it there, then: hcs resource cleanup %s", name, x.name)
		}
	}
	return nil
}

// lament says what would be lost.
func (x *set) lament(s *session.Session, g Given) error {
	if s.JSON {
		return nil
	}
	s.Say("The newest commits of %s (term %d) may be only on %s, which must be gone for good.\nThe others have:\n", x.name, x.record.Term, strings.Join(g.Missing, " or "))
	t := render.NewTable(s, "node", "term", "position", "newest commit")
	for _, l := range g.Left {
		commit := "unknown"
		if l.Commit != nil {
			commit = l.Commit.Format(time.DateTime) + ", " + render.Ago(s.Now(), *l.Commit)
		}
		t.Text(l.Node, fmt.Sprint(l.Term), l.Position, commit)
	}
	err := t.Print(nil, "")
	s.Say("")
	return err
}

// giveUp records that the set goes on with what one server has, unless something has changed since that was shown.
func (x *set) giveUp(ctx context.Context, s *session.Session, heir arbitration.Member, missing []string) error {
	name, history := arbitration.Property(x.name), arbitration.HistoryProperty(x.name)
	why := arbitration.ForcedReason + " without " + strings.Join(missing, " or ")
	_, err := s.Edit(ctx, func(conf *cibxml.Element) (*cibxml.Element, error) {
		options := effective.New(conf, s.Now()).Options()
		if options.Configured(name) != x.text {
			return nil, session.Fail(api.CodeOld, "the primary of %s or its synchronous standbys have changed in "+
				"the meantime; no failover was forced. See: hcs database status %s", x.name, x.name)
		}
		next := x.record.Without(heir)
		turns := arbitration.ParseHistory(options.Configured(history)).
			Promoted(arbitration.Turn{Generation: next.Generation, Node: heir.Node, At: s.Now(), Why: why})
		return edit.SetProperties(conf, []build.Pair{{Name: name, Value: next.Text(x.data)}, {Name: history, Value: turns.Text()}}), nil
	})
	return err
}
