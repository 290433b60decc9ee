package booth

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os/exec"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/hcs/verb"
)

// clientTimeout is well above booth's own timeout for a reply.
const clientTimeout = 30 * time.Second

// runClient runs the program booth, and returns its standard output.
func (b *instance) runClient(ctx context.Context, operation string, args ...string) (string, error) {
	limited, cancel := context.WithTimeout(ctx, clientTimeout)
	defer cancel()
	var stderr bytes.Buffer
	cmd := exec.CommandContext(limited, "booth", append([]string{operation, "-c", b.configPath()}, args...)...)
	cmd.Stderr, cmd.WaitDelay = &stderr, time.Second
	out, err := cmd.Output()
	switch {
	case ctx.Err() != nil:
		return "", ctx.Err()
	case errors.Is(err, exec.ErrNotFound):
		return "", session.Fail(api.CodeNoSuchObject, "cannot find the program booth: install the package booth")
	case limited.Err() != nil:
		return "", session.Fail(api.CodeTimeout, "booth %s did not finish within %s: boothd hangs or is unreachable. "+
			"Before version 1.2, booth also hangs on Linux 6.9 and later if IPv6 is enabled", operation, clientTimeout)
	case err != nil:
		return "", fmt.Errorf("booth %s: %w: %s", operation, err, bytes.TrimSpace(stderr.Bytes()))
	}
	return strings.TrimSpace(string(out)), nil
}

// Status is the output of booth's own commands.
type Status struct {
	Tickets string `json:"tickets"`
	Peers   string `json:"peers"`
	// Daemon is "" if boothd does not run on this machine.
	Daemon string `json:"daemon"`
}

// exitNotRunning is the exit status of "booth status" on a machine without boothd.
const exitNotRunning = 7

func (b *instance) newStatus() *cobra.Command {
	return b.newVerb(onMachine, "", verb.Verb{
		Use: "status", Short: "Show booth's tickets and peers, as this site or arbitrator sees them",
		Long: "hcs status shows which tickets this cluster acts on.",
		Run:  func(ctx context.Context, _ []string) error { return b.printStatus(ctx) },
	})
}

func (b *instance) printStatus(ctx context.Context) error {
	_, err := b.load()
	if err != nil {
		return err
	}
	var status Status
	status.Daemon, err = b.runClient(ctx, "status")
	if exit := (*exec.ExitError)(nil); err != nil && !(errors.As(err, &exit) && exit.ExitCode() == exitNotRunning) {
		return err
	}
	// booth guesses its site from the subnets, and picks the wrong one if the sites share a subnet.
	var site []string
	if address, _ := b.findLocalSite(ctx); address != "" {
		site = []string{"-s", address}
	}
	if status.Tickets, err = b.runClient(ctx, "list", site...); err == nil {
		status.Peers, err = b.runClient(ctx, "peers", site...)
	}
	if err != nil {
		return session.Fail(session.Code(err), "cannot reach boothd: %v\nOn a site, hcs status shows whether its "+
			"resource runs; on an arbitrator, start it with: %s", err, b.spell("start"))
	}
	if b.s.JSON {
		return b.s.PrintJSON(status)
	}
	for _, part := range [][2]string{{"TICKETS", status.Tickets}, {"PEERS", status.Peers},
		{"DAEMON STATUS", status.Daemon}} {
		if part[1] != "" {
			b.s.Say("%s:\n%s", part[0], part[1])
		}
	}
	return nil
}
