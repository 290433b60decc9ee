package postgres

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"
)

// errNotApplied means that the server has not applied a setting that the agent has written.
var errNotApplied = errors.New("PostgreSQL has not applied")

// reloadTimeout is how long a server whose configuration files are valid may take to apply them.
const reloadTimeout = 10 * time.Second

// awaitSetting returns when the server reports a value for a setting. pg_reload_conf() reports only that the signal was
// sent: one unknown name or syntax error in any configuration file makes the server ignore the whole reload.
func (x managedConfig) awaitSetting(ctx context.Context, name, value string) error {
	state := fmt.Sprintf(`select case when current_setting(%[1]s) = %[2]s then 'applied'
 when exists(select from pg_file_settings where lower(name) = %[1]s and applied) then 'pending' else 'rejected' end`,
		quote(name), quote(value))
	for deadline := time.Now().Add(reloadTimeout); ; {
		out, err := x.pg().sql(ctx, state)
		switch {
		case err != nil || out == "applied":
			return err
		case out == "rejected":
			return fmt.Errorf("%w %s: correct %s", errNotApplied, name, x.describeConfigErrors(ctx))
		case time.Now().After(deadline):
			return fmt.Errorf("%w %s within %v: is it set on the command line?", errNotApplied, name, reloadTimeout)
		}
		if err := pause(ctx, 2*time.Millisecond); err != nil {
			return fmt.Errorf("%w %s: %w", errNotApplied, name, err)
		}
	}
}

// describeConfigErrors lists the errors in the server's configuration files, with file and line.
func (x managedConfig) describeConfigErrors(ctx context.Context) string {
	out, err := x.pg().sql(ctx, `select concat_ws(':', sourcefile, sourceline) || ' (' || error || ')'
 from pg_file_settings where error is not null and error not like '%could not be applied'
 and error not like '%without restarting%' order by seqno`)
	if err != nil || out == "" {
		return "its configuration files"
	}
	return strings.ReplaceAll(out, "\n", ", ")
}

// reloadAndWait returns when new connections see the present configuration files.
func (x managedConfig) reloadAndWait(ctx context.Context) error {
	before, err := x.pg().sql(ctx, "select pg_conf_load_time(), pg_reload_conf()")
	for deadline := time.Now().Add(reloadTimeout); err == nil && time.Now().Before(deadline); {
		var now string
		if now, err = x.pg().sql(ctx, "select pg_conf_load_time(), true"); now != before {
			break
		}
		err = pause(ctx, 10*time.Millisecond)
	}
	return err
}
