package booth

import (
	"bytes"
	"context"
	"os"
	"os/exec"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/hcs/verb"
)

// unit is booth's own systemd unit for this configuration.
func (b *instance) unit() string { return "booth@" + b.name + ".service" }

func (b *instance) newServiceVerb(action, short string) *cobra.Command {
	starts, forceHelp := action == "start" || action == "enable", ""
	if starts {
		forceHelp = "also on a cluster node"
	}
	return b.newVerb(onMachine, forceHelp, verb.Verb{
		Use: action, Short: short, Long: "It runs systemctl " + action + " for booth's unit booth@NAME.service.",
		Run: func(ctx context.Context, _ []string) error {
			if starts {
				if err := b.checkArbitrator(action); err != nil {
					return err
				}
			}
			out, err := exec.CommandContext(ctx, "systemctl", action, b.unit()).CombinedOutput()
			if err != nil && action == "enable" {
				// systemd refuses the alias in the unit of Debian 12. This makes the link that enable would make.
				err = exec.CommandContext(ctx, "systemctl", "add-wants", "multi-user.target", b.unit()).Run()
			}
			if err != nil {
				return session.Fail(api.CodeError, "cannot %s %s: %v: %s", action, b.unit(), err, bytes.TrimSpace(out))
			}
			if action == "start" {
				return b.awaitDaemon(ctx)
			}
			if action == "disable" && isEnabled(ctx, "booth.service") {
				b.s.Warn("booth.service still starts every configuration at boot: systemctl disable booth.service")
			}
			b.s.Say("%s %s.", map[string]string{"stop": "Stopped", "enable": "Enabled", "disable": "Disabled"}[action],
				b.unit())
			return nil
		},
	})
}

// checkArbitrator refuses a cluster node: booth's unit conflicts with pacemaker.service, an alias of holdfast.service.
func (b *instance) checkArbitrator(action string) error {
	if _, err := os.Stat(b.s.Dirs.ClusterFile()); err == nil && !b.force {
		return session.Fail(api.CodeUnsafe, "cannot %s an arbitrator on a cluster node: systemd would stop the "+
			"cluster for it. A site runs boothd as a resource: %s", action, b.spell("create ip ADDRESS"))
	}
	_, err := b.load()
	return err
}

// awaitDaemon checks that boothd runs, because systemd reports success as soon as it has forked.
func (b *instance) awaitDaemon(ctx context.Context) (err error) {
	session.Until(ctx, commitWait, func() bool {
		_, err = b.runClient(ctx, "status")
		return err == nil
	})
	if err != nil {
		return session.Fail(api.CodeError, "cannot start %s: boothd does not run (%v). See: journalctl -u %[1]s",
			b.unit(), err)
	}
	b.s.Say("Started %s.", b.unit())
	return nil
}

// findServiceUse returns the verb that ends the arbitrator's use of the configuration, "" if it does not use it.
func (b *instance) findServiceUse(ctx context.Context) string {
	if exec.CommandContext(ctx, "systemctl", "is-active", "--quiet", b.unit()).Run() == nil {
		return "stop"
	}
	if isEnabled(ctx, b.unit()) {
		return "disable"
	}
	return ""
}

// isEnabled does not count "enabled-runtime", which Debian's generator gives the unit of every configuration.
func isEnabled(ctx context.Context, unit string) bool {
	out, _ := exec.CommandContext(ctx, "systemctl", "is-enabled", unit).Output() // fails for a disabled unit
	return string(out) == "enabled\n"
}
