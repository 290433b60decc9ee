// Package database is the command "database": replicated databases as a whole.
package database

import (
	"context"
	"net/netip"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/clusterfile/agent"
	"github.com/holdfast-ha/holdfast/clusterfile/build"
	"github.com/holdfast-ha/holdfast/hcs/agents"
	"github.com/holdfast-ha/holdfast/hcs/complete"
	"github.com/holdfast-ha/holdfast/hcs/edit"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/hcs/verb"
)

// Command is "database".
func Command(s *session.Session) *cobra.Command {
	return verb.Default(verb.Noun("database", "Create and manage replicated databases",
		"A database is a clone of ocf:holdfast:postgres with its addresses. hcs resource and hcs constraint work on its parts.",
		create(s), status(s), switchover(s), failover(s), reinit(s), pause(s), resume(s), history(s),
		config(s), restart(s), remove(s)), "status")
}

func create(s *session.Session) *cobra.Command {
	var write, read string
	return verb.New(verb.Verb{
		Use: "create NAME pgdata=DIRECTORY [NAME=VALUE]...", Short: "Create a replicated PostgreSQL with its addresses", Min: 2, Max: -1,
		Complete: complete.Each(complete.Fixed()),
		Long: `One node has the database in its data directory; the other nodes have empty data directories, and
get a base backup. Further parameters are passed to the agent; see: hcs resource describe ocf:holdfast:postgres. A
bindir that contains gaussdb selects openGauss.

The write address follows the primary. The read address runs on a replica, or on the primary while there is no
replica.`,
		Examples: `  hcs database create shop pgdata=/var/lib/postgresql/15/main --ip 10.0.0.100 --read-ip 10.0.0.101`,
		Flags: func(f *pflag.FlagSet) {
			f.StringVar(&write, "ip", "", "the `address` for writing")
			f.StringVar(&read, "read-ip", "", "the `address` for reading")
			verb.Wait(s, f)
		},
		Run: func(ctx context.Context, args []string) error {
			catalogue := agents.New(ctx, s.Getenv)
			params, err := verb.Pairs(args[1:])
			if err != nil {
				return err
			}
			params = verb.Given(params)
			if err := check(catalogue, params); err != nil {
				return err
			}
			for _, x := range []struct{ option, ip string }{{"--ip", write}, {"--read-ip", read}} {
				if !isAddress(x.ip) {
					return session.Fail(api.CodeUsage, "%s: %q is not an IP address", x.option, x.ip)
				}
			}
			d := agent.Database(catalogue, args[0], params, write, read)
			e, err := s.Change(ctx, "Created the database "+args[0]+".",
				func(conf *cibxml.Element) (*cibxml.Element, error) { return edit.AddDatabase(conf, d) })
			catalogue.WarnOfDuplicates(s, e)
			return err
		},
	})
}

// check refuses parameters that the agent does not take.
func check(catalogue agent.Catalogue, params []build.Pair) error {
	a, known := catalogue.Describe(agent.Server)
	if known && a == nil {
		return session.Fail(api.CodeUsage, "%s", agent.Missing(catalogue, agent.Server))
	}
	if a == nil {
		return nil
	}
	values := map[string]string{}
	for _, p := range params {
		values[p.Name] = p.Value
	}
	var wrong []string
	for _, f := range agent.CheckParams(agent.Server, a, values) {
		wrong = append(wrong, strings.TrimPrefix(f.Name+": "+f.Message, ": "))
	}
	if len(wrong) > 0 {
		return session.Fail(api.CodeUsage, "%s", strings.Join(wrong, "\n"))
	}
	return nil
}

// isAddress accepts an address with or without a prefix length, and none.
func isAddress(ip string) bool {
	_, err := netip.ParseAddr(ip)
	_, err2 := netip.ParsePrefix(ip)
	return ip == "" || err == nil || err2 == nil
}
