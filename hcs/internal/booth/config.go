package booth

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/base64"
	"errors"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/hcs/verb"
	"github.com/holdfast-ha/holdfast/internal/boothconf"
)

func (b *instance) newSetup() *cobra.Command {
	return b.newVerb(onFiles, "replace an existing configuration and its key", verb.Verb{
		Use: "setup sites ADDRESS ADDRESS... [arbitrators ADDRESS...]", Min: 1, Max: -1,
		Short: "Write a new booth configuration and key on this machine",
		Long: `A site's address is a floating address of its cluster. Sites and arbitrators together must be an odd
number. Run this once, and copy the result everywhere with sync and pull.`,
		Examples: "  hcs booth setup sites 10.1.0.10 10.2.0.10 arbitrators 10.3.0.10",
		Run:      func(_ context.Context, args []string) error { return b.setUp(args) },
	})
}

func (b *instance) setUp(args []string) error {
	addresses := map[string][]string{}
	for _, section := range verb.Cut(args, "sites", "arbitrators") {
		addresses[section.Keyword] = append(addresses[section.Keyword], section.Words...)
	}
	if stray := addresses[""]; len(stray) > 0 {
		return session.Fail(api.CodeUsage, "invalid operand %q: begin with the word sites", stray[0])
	}
	c, err := boothconf.New(addresses["sites"], addresses["arbitrators"], b.keyPath())
	if err == nil && needsAuthfileSwitch() {
		c, err = c.SetGlobal(boothconf.Option{Key: authfileSwitch, Value: "yes"})
	}
	if err != nil {
		return session.Fail(api.CodeUsage, "%v", err)
	}
	for _, path := range []string{b.configPath(), b.keyPath()} {
		if info, err := os.Stat(path); err == nil && info.Size() > 0 && !b.force {
			return session.Fail(api.CodeExists, "cannot create %s: it already exists. --force replaces it", path)
		}
	}
	err = os.MkdirAll(filepath.Dir(b.configPath()), 0o755)
	if err == nil {
		err = boothconf.WriteKey(b.keyPath(), generateKey())
	}
	if err == nil {
		err = boothconf.WriteConfig(b.configPath(), c.String())
	}
	if err != nil {
		return session.Fail(api.CodeCantCreate, "cannot create the booth configuration: %v", err)
	}
	b.s.Say("Created %s and %s. Next: %s", b.configPath(), b.keyPath(), b.spell("ticket add TICKET"))
	return nil
}

// generateKey returns booth's maximum of 64 bytes, as text: boothd trims white space from the ends of a key.
func generateKey() []byte {
	random := make([]byte, 48)
	rand.Read(random)
	return base64.StdEncoding.AppendEncode(nil, random)
}

func (b *instance) newDestroy() *cobra.Command {
	return b.newVerb(onMachine, "also if the configuration cannot be read", verb.Verb{
		Use: "destroy", Short: "Remove the booth configuration and key from this machine",
		Run: func(ctx context.Context, _ []string) error { return b.destroy(ctx) },
	})
}

func (b *instance) destroy(ctx context.Context) error {
	doc, err := b.s.Document(ctx)
	if err != nil && !session.NotRunning(err) {
		return err
	}
	if sites := b.findSites(doc.Child("configuration")); len(sites) > 0 {
		return session.Fail(api.CodeUnsafe, "cannot remove %s: resource %s uses it. First run: %s", b.configPath(),
			sites[0].ID, b.spell("delete"))
	}
	if undo := b.findServiceUse(ctx); undo != "" {
		return session.Fail(api.CodeUnsafe, "cannot remove %s: the arbitrator %s uses it. First run: %s",
			b.configPath(), b.unit(), b.spell(undo))
	}
	c, err := b.load()
	if err != nil && (!b.force || session.Code(err) == api.CodeNoSuchObject) {
		return err
	}
	paths := []string{b.configPath()}
	if c != nil && c.AuthFile == b.keyPath() {
		paths = []string{b.keyPath(), b.configPath()}
	} else if c != nil && c.AuthFile != "" {
		b.s.Warn("the key %s is kept, because other configurations may use it", c.AuthFile)
	}
	for _, path := range paths {
		if err := os.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return session.Fail(api.CodeIO, "cannot remove the booth configuration: %v", err)
		}
	}
	b.s.Say("Removed %s from this machine.", strings.Join(paths, " and "))
	return nil
}

// edit rewrites the configuration, and says how the change takes effect.
func (b *instance) edit(done string, change func(*boothconf.Config) (*boothconf.Config, error)) error {
	c, err := b.load()
	if err != nil {
		return err
	}
	if c, err = change(c); errors.Is(err, boothconf.ErrUnknownOption) {
		return session.Fail(api.CodeUsage, "%v. --force adds it anyway", err)
	} else if err != nil {
		return session.Fail(api.CodeUsage, "%v", err)
	}
	if err := boothconf.WriteConfig(b.configPath(), c.String()); err != nil {
		return session.Fail(api.CodeCantCreate, "cannot save the booth configuration: %v", err)
	}
	b.s.Say("%s Copy the configuration to all nodes and arbitrators (sync, pull), and restart each running boothd.",
		done)
	return nil
}

func (b *instance) newAddTicket() *cobra.Command {
	return b.newVerb(onFiles, "accept options that hcs does not know", verb.Verb{
		Use: "add TICKET [NAME=VALUE]...", Short: "Add a ticket to the configuration on this machine", Min: 1, Max: -1,
		Long: "The options are those of boothd(8): " + strings.Join(boothconf.TicketKeys, ", ") + `.
Times are in seconds. Set acquire-after to more than the ticket's resources need to stop.`,
		Examples: "  hcs booth ticket add web expire=120 acquire-after=60 timeout=5 retries=5",
		Run: func(_ context.Context, args []string) error {
			pairs, err := verb.Pairs(args[1:])
			if err != nil {
				return err
			}
			var options []boothconf.Option
			for _, p := range pairs {
				options = append(options, boothconf.Option{Key: p.Name, Value: p.Value})
			}
			return b.edit("Added ticket "+args[0]+".", func(c *boothconf.Config) (*boothconf.Config, error) {
				return c.AddTicket(args[0], options, b.force)
			})
		},
	})
}

func (b *instance) newRemoveTicket() *cobra.Command {
	return b.newVerb(onFiles, "", verb.Verb{
		Use: "remove TICKET", Aliases: []string{"delete"}, Min: 1, Max: 1, Complete: b.completeTicket,
		Short: "Remove a ticket from the configuration on this machine",
		Long: `Revoke the ticket first. After the restart of boothd, nobody renews its lease, and its resources stop.
hcs booth ticket cleanup removes its state from the cluster.`,
		Run: func(_ context.Context, args []string) error {
			if _, err := b.requireTicket(args[0]); err != nil {
				return err
			}
			return b.edit("Removed ticket "+args[0]+".", func(c *boothconf.Config) (*boothconf.Config, error) {
				return c.RemoveTicket(args[0])
			})
		},
	})
}

// authfileSwitch is a setting of the booth of RHEL 8 and 9, which ignores authfile without it. Others refuse it.
const authfileSwitch = "enable-authfile"

// needsAuthfileSwitch reports whether the installed boothd knows authfileSwitch. Its version does not tell.
func needsAuthfileSwitch() bool {
	path, err := exec.LookPath("boothd")
	if err != nil {
		return false
	}
	program, _ := os.ReadFile(path) // an unreadable program counts as one without the setting
	return bytes.Contains(program, []byte(authfileSwitch))
}

func (b *instance) newAuthfile(enable bool) *cobra.Command {
	v := verb.Verb{Use: "clean-enable-authfile", Short: "Remove the setting enable-authfile, which most boothds refuse"}
	option, done := boothconf.Option{Key: authfileSwitch}, "Removed enable-authfile."
	if enable {
		v = verb.Verb{Use: "enable-authfile", Short: "Make a boothd that ignores its key by default use it"}
		option.Value, done = "yes", "Set enable-authfile."
	}
	v.Run = func(context.Context, []string) error {
		c, err := b.load()
		switch {
		case err != nil:
			return err
		case enable && !needsAuthfileSwitch():
			b.s.Say("Nothing was changed: this machine has no boothd that knows enable-authfile.")
			return nil
		case !enable && !slices.ContainsFunc(c.Options(), func(o boothconf.Option) bool { return o.Key == option.Key }):
			b.s.Say("Nothing was changed: the configuration does not have enable-authfile.")
			return nil
		}
		return b.edit(done, func(c *boothconf.Config) (*boothconf.Config, error) { return c.SetGlobal(option) })
	}
	return b.newVerb(onFiles, "", v)
}
