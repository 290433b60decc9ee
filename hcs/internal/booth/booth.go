// Package booth is "hcs booth": the configuration, the resources and the tickets of booth, with the verbs of pcs.
package booth

import (
	"context"
	"errors"
	"io/fs"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/hcs/verb"
	"github.com/holdfast-ha/holdfast/internal/boothconf"
)

// Command is "booth".
func Command(s *session.Session) *cobra.Command {
	b := &instance{s: s}
	ticket := verb.Noun("ticket", "Define, grant and revoke tickets", "", b.newAddTicket(), b.newRemoveTicket(),
		b.newGrant(), b.newRevoke(), b.newStandby(true), b.newStandby(false), b.newCleanup())
	return verb.Noun("booth", "Fail over between clusters with booth",
		`booth gives each ticket to one of several clusters, the sites. A resource with a ticket constraint runs only on
the site that holds the ticket. Every site and arbitrator needs the same configuration and key.`,
		b.newSetup(), b.newDestroy(), ticket, b.newConfig(), b.newCreate(), b.newDelete(), b.newRestart(), b.newSync(),
		b.newPull(), b.newStatus(), b.newServiceVerb("enable", "Start the arbitrator at boot"),
		b.newServiceVerb("disable", "Do not start the arbitrator at boot"),
		b.newServiceVerb("start", "Start the arbitrator on this machine"),
		b.newServiceVerb("stop", "Stop the arbitrator on this machine"), b.newAuthfile(true), b.newAuthfile(false))
}

// instance is one booth configuration, with the options that select it.
type instance struct {
	s    *session.Session
	name string
	// configFile and keyFile replace the files in booth's directory.
	configFile, keyFile string
	force               bool
}

// scope says what a verb works on.
type scope int

const (
	onMachine scope = iota // this machine or the running cluster
	onFiles                // the configuration, which --booth-conf may name
	onCIB                  // the resources, which --cib may name
)

// newVerb adds the options that the verbs share. forceHelp is "" for a verb without --force.
func (b *instance) newVerb(on scope, forceHelp string, v verb.Verb) *cobra.Command {
	flags, run := v.Flags, v.Run
	v.Flags = func(f *pflag.FlagSet) {
		f.StringVar(&b.name, "name", boothconf.DefaultName, "the `name` of the configuration in /etc/booth")
		if on == onFiles {
			f.StringVar(&b.configFile, "booth-conf", "", "use this configuration `file` instead")
			f.StringVar(&b.keyFile, "booth-key", "", "use this key `file` instead")
		}
		if forceHelp != "" {
			f.BoolVar(&b.force, "force", false, forceHelp)
		}
		if flags != nil {
			flags(f)
		}
	}
	v.Run = func(ctx context.Context, args []string) error {
		if err := boothconf.CheckName(b.name); err != nil {
			return session.Fail(api.CodeUsage, "%v", err)
		}
		if (b.configFile == "") != (b.keyFile == "") {
			return session.Fail(api.CodeUsage, "invalid options: use --booth-conf and --booth-key together")
		}
		if on != onCIB && b.s.CIBFile != "" {
			return session.Fail(api.CodeUsage, "this command does not work on a CIB file; omit --cib")
		}
		return run(ctx, args)
	}
	return verb.New(v)
}

func (b *instance) dir() boothconf.Dir { return boothconf.FindDir(b.s.Getenv) }

func (b *instance) configPath() string {
	if b.configFile != "" {
		return b.configFile
	}
	return b.dir().ConfigPath(b.name)
}

func (b *instance) keyPath() string {
	if b.keyFile != "" {
		return b.keyFile
	}
	return b.dir().KeyPath(b.name)
}

// spell returns a command line of hcs booth for this configuration.
func (b *instance) spell(words string) string {
	if b.name != boothconf.DefaultName {
		words += " --name " + b.name
	}
	return "hcs booth " + words
}

func (b *instance) load() (*boothconf.Config, error) {
	c, err := boothconf.Load(b.configPath())
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil, session.Fail(api.CodeNoSuchObject, "cannot find the booth configuration %s: create it with %s, or "+
			"copy it with %s", b.configPath(), b.spell("setup"), b.spell("pull NODE"))
	case err != nil:
		return nil, session.Fail(api.CodeConfig, "cannot read the booth configuration: %v", err)
	}
	return c, nil
}

// requireTicket loads the configuration, and returns an error unless it has the ticket.
func (b *instance) requireTicket(name string) (*boothconf.Config, error) {
	c, err := b.load()
	if err == nil && c.Ticket(name) == nil {
		return nil, session.Fail(api.CodeNoSuchObject, "cannot find ticket %s in %s", name, b.configPath())
	}
	return c, err
}

func (b *instance) completeTicket(_ context.Context, args []string) (names []string) {
	if c, err := b.load(); err == nil && len(args) == 0 {
		for _, t := range c.Tickets {
			names = append(names, t.Name)
		}
	}
	return names
}
