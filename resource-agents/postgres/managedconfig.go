package postgres

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/internal/pgsettings"
	"github.com/holdfast-ha/holdfast/resource-agents/arbitration"
)

// The parameter settings is one configuration for all servers. The agent writes it to a file of its own, which
// postgresql.conf includes. ALTER SYSTEM on one server overrides it, and is reported.

const (
	managedName    = "holdfast.conf"
	managedHeader  = "# Written by the cluster. To change it: hcs database config set\n"
	managedInclude = "include_if_exists = '" + managedName + "'"
)

func (x managedConfig) managedFile() string {
	return filepath.Join(filepath.Dir(x.programs().mainConfigFile()), managedName)
}

// startedFile is a copy of the managed file with which the server last started.
func (x managedConfig) startedFile() string { return x.managedFile() + ".started" }

// rejectedFile holds the digest of settings with which the server did not start, and the error.
func (x managedConfig) rejectedFile() string { return x.call.StateFile(".rejected") }

// clusterSettings returns the settings for this node, and the digest of the parameter.
func (x managedConfig) clusterSettings() (s pgsettings.Settings, digest string) {
	s, _ = pgsettings.Parse(x.call.Text("settings")) // Text has checked it
	digest = s.Digest()
	if x.kind(x.node) == arbitration.Delayed {
		s["recovery_min_apply_delay"] = fmt.Sprintf("%dms", x.call.Duration("apply_delay").Milliseconds())
	}
	return s, digest
}

func formatManaged(s pgsettings.Settings) string {
	if len(s) == 0 {
		return ""
	}
	text := managedHeader
	for _, name := range s.Names() {
		text += name + " = " + quote(strings.ReplaceAll(s[name], `\`, `\\`)) + "\n"
	}
	return text
}

// pendingSettings returns the text that the managed file should get, and whether that is a change. The server's own
// parser has to accept all of it.
func (x managedConfig) pendingSettings(ctx context.Context) (text string, changed bool, err error) {
	s, digest := x.clusterSettings()
	if raw, _ := os.ReadFile(x.rejectedFile()); strings.HasPrefix(string(raw), digest) {
		return "", false, errors.New(string(raw[len(digest):]))
	}
	removeIfExists(x.rejectedFile())
	text = formatManaged(s)
	if old, _ := os.ReadFile(x.managedFile()); string(old) == text {
		return text, false, nil
	}
	var args []string
	for _, name := range s.Names() {
		args = append(args, "-c", name+"="+s[name])
	}
	if err := x.checkConfig(ctx, args...); err != nil && text != "" {
		return "", false, err
	}
	return text, true, nil
}

// installSettings writes the managed file, and has postgresql.conf include it.
func (x managedConfig) installSettings(ctx context.Context) (changed bool, err error) {
	text, changed, err := x.pendingSettings(ctx)
	if changed {
		err = x.dir().writeOwned(x.managedFile(), text)
	}
	if err != nil {
		return false, err
	}
	main, err := os.ReadFile(x.programs().mainConfigFile())
	if text == "" || err != nil || strings.Contains("\n"+string(main), "\n"+managedInclude) {
		return changed, nil
	}
	f, err := x.dir().openUserFile(x.programs().mainConfigFile(), os.O_WRONLY|os.O_APPEND, 0)
	if err != nil {
		return changed, err
	}
	_, err = f.WriteString("\n" + managedInclude + " # settings of hcs database config\n")
	return true, errors.Join(err, f.Sync(), f.Close())
}

// checkConfig returns the error with which the server would refuse its configuration files and these arguments.
func (x managedConfig) checkConfig(ctx context.Context, args ...string) error {
	cmd, err := x.programs().command(ctx, "postgres",
		slices.Concat([]string{"-C", "port", "-c", "lc_messages=C"}, x.programs().serverArgs(), args)...)
	if err != nil {
		return err
	}
	out, err := cmd.CombinedOutput()
	if cause := lastFatal(string(out)); err != nil && cause != "" {
		return errors.New(strings.TrimPrefix(cause, "FATAL: "))
	} else if err != nil {
		return fmt.Errorf("%w: %s", err, last(string(out)))
	}
	return nil
}

// launchWithSettings starts the server with the cluster-wide settings. A value can be valid and still fail the start,
// such as a library that is not installed. Since it would stop every server, the previous settings are used then.
func (x managedConfig) launchWithSettings(ctx context.Context, launch func() error) error {
	if _, err := x.installSettings(ctx); err != nil {
		x.call.Logf("cannot apply the cluster-wide settings: %v", err)
	}
	current, _ := x.dir().readUserFile(x.managedFile())
	previous, _ := x.dir().readUserFile(x.startedFile())
	err := launch()
	if err == nil && x.stoppedListening(ctx, string(previous), string(current)) {
		err = errors.Join(errors.New("listen_addresses leaves out the address of "+x.node),
			x.process().halt(ctx, x.call.Timeout()/4))
	}
	switch {
	case string(current) == string(previous):
		return err
	case err == nil:
		if refused := x.checkSession(ctx); refused != nil {
			x.call.Logf("%v", x.rollBackSettings(ctx, string(previous), refused))
			return nil
		}
		return x.dir().writeOwned(x.startedFile(), string(current))
	case ctx.Err() != nil || x.process().postmaster() != 0:
		return err
	}
	if x.dir().writeOwned(x.managedFile(), x.withDelay(string(previous))) != nil || launch() != nil {
		return errors.Join(err, x.dir().writeOwned(x.managedFile(), string(current)))
	}
	_, digest := x.clusterSettings()
	return x.dir().writeState(x.rejectedFile(), digest+"the server runs with the previous ones: "+err.Error())
}

// trackConfig applies the cluster-wide settings, and adds the state of the configuration to a report.
func (x managedConfig) trackConfig(ctx context.Context, canary string, h *arbitration.Health) error {
	s, digest := x.clusterSettings()
	h.Config.Digest = digest
	if err := x.rollOutSettings(ctx, canary); errors.Is(err, errAwaitsCanary) {
		h.Config.Digest = x.reports[x.node].Config.Digest
	} else if err != nil {
		h.Config.Rejected = err.Error()
		h.Alarms = append(h.Alarms, "cannot apply the cluster-wide settings: "+err.Error())
	}
	var floorNames []string
	for _, f := range floors {
		floorNames = append(floorNames, quote(f[0]))
	}
	out, err := x.pg().sql(ctx, `with f as (select * from pg_file_settings) select
 exists(select from f where error is not null), not exists(select from f where applied),
 (select string_agg(lower(name), ' ' order by name) from pg_settings where pending_restart
  and (source <> 'command line' or name in (`+strings.Join(floorNames, ",")+`))),
 (select string_agg(name, ' ' order by name) from (select distinct on (1) lower(name) as name, sourcefile from f
  order by 1, seqno desc) winner where sourcefile not like '%/`+managedName+`'), current_setting('fsync')`)
	c := strings.Split(out, "|")
	if err != nil || len(c) != 5 {
		return fmt.Errorf("cannot read the state of the configuration: %q: %w", out, err)
	}
	if c[4] == "off" {
		h.Notes = append(h.Notes, "a power cut or a fence can corrupt this server's data: fsync is off")
	}
	h.Config.PendingRestart = strings.Fields(c[2])
	for _, name := range strings.Fields(c[3]) {
		if _, managed := s[name]; managed && h.Config.Rejected == "" {
			h.Config.Overridden = append(h.Config.Overridden, name)
		}
	}
	if c[0] == "t" && c[1] == "t" {
		h.Config.Error, h.Config.ReloadBlocked = x.describeConfigErrors(ctx), true
		h.Alarms = append(h.Alarms, "PostgreSQL ignores every reload: correct "+h.Config.Error)
		return nil
	}
	auto := x.file("postgresql.auto.conf")
	if err := unix.Access(auto, unix.W_OK); errors.Is(err, unix.EROFS) || errors.Is(err, unix.EPERM) { // immutable
		h.Config.Error, h.Config.ReloadBlocked = fmt.Sprintf("cannot write %s: %v", auto, err), true
		h.Alarms = append(h.Alarms, h.Config.Error)
		return nil
	}
	if err = x.checkAuthentication(ctx); err == nil && c[0] == "t" { // a pending restart is such an error too
		err = x.checkConfig(ctx)
	}
	if err != nil {
		h.Config.Error = err.Error()
		h.Alarms = append(h.Alarms, "PostgreSQL would not start again: "+h.Config.Error)
	}
	return nil
}

// checkAuthentication returns the first error in pg_hba.conf. A running server keeps its old rules, and a new one does
// not start.
func (x managedConfig) checkAuthentication(ctx context.Context) error {
	out, _ := x.pg().sql(ctx, `select current_setting('hba_file') || ':' || line_number || ' (' || error || ')'
 from pg_hba_file_rules where error is not null and error not like 'hostssl record cannot match%' limit 1`)
	if out != "" {
		return errors.New(out)
	}
	return nil
}
