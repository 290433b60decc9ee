// Package postgres is the resource agent ocf:holdfast:postgres: a server of PostgreSQL or openGauss that replicates. DESIGN.md says how the cluster and
// package arbitration share the work.
package postgres

import (
	"context"
	"errors"
	"strings"

	"github.com/holdfast-ha/holdfast/internal/pgsettings"
	"github.com/holdfast-ha/holdfast/resource-agents/ocf"
)

// Agent describes the agent. Its actions run in the calling process, which a hung disk can keep from exiting; Main
// avoids that.
func Agent() *ocf.Agent {
	return guardActions(describeAgent(), startGoroutine)
}

// describeAgent returns the agent whose actions wait for a hung disk indefinitely.
func describeAgent() *ocf.Agent {
	return &ocf.Agent{
		Name: "postgres", Version: "1.0",
		Short: "Manages a replicated PostgreSQL server",
		Long: `This agent runs PostgreSQL 13 to 19 as a promotable clone: one instance is the primary, and the
others are its replicas. No acknowledged commit is lost: a commit is acknowledged when enough replicas have it, and
a replica is promoted only when it is certain to have every acknowledged commit and the old primary cannot
acknowledge any more.

One node needs a data directory with the database. Where the directory is empty, the agent takes a base backup of
the primary. An old primary is rewound with pg_rewind; without data checksums or wal_log_hints = on it gets a base
backup instead. Each node must reach the others by their node names, and pg_hba.conf must admit replication_user,
for replication and for the database postgres. The agent changes neither pg_hba.conf nor passwords. It sets
primary_conninfo, primary_slot_name and synchronous_standby_names itself.

If bindir contains gaussdb, it runs openGauss instead. Those servers must be set up with openGauss's own tools, and
list each other in replconninfo.

The clone needs the meta attributes promotable=true and notify=true.`,
		Params: parameters(),
		Actions: []ocf.Action{
			{Name: "start", Timeout: "300s", Run: with(start)},
			{Name: "stop", Timeout: "120s", Run: with(stop)},
			{Name: "promote", Timeout: "120s", Run: with(promote)},
			{Name: "demote", Timeout: "120s", Run: with(demote)},
			{Name: "notify", Timeout: "60s", Run: with(notify)},
			{Name: "monitor", Timeout: "30s", Interval: "5s", Role: "Promoted", Run: with(monitor)},
			{Name: "monitor", Timeout: "30s", Interval: "6s", Role: "Unpromoted"},
			{Name: "reload-agent", Timeout: "20s", Run: with(reloadAgent)},
		},
		Validate: validate,
	}
}

func parameters() []ocf.Param {
	return []ocf.Param{
		{Name: "pgdata", Type: ocf.Text, Required: true, Check: checkPath, UniqueGroup: "pgdata", Short: "Data directory",
			Long: "The data directory, such as /var/lib/postgresql/15/main. It has the same path on every node."},
		{Name: "port", Type: ocf.Integer, Default: "5432", Min: 1, Short: "TCP port",
			Long: "The port on which the server listens, the same on every node."},
		{Name: "user", Type: ocf.Text, Default: "postgres", Short: "Operating system user",
			Long: "The user as whom the server runs. The agent connects as the database user of the same name, " +
				"through the server's unix socket. If that is refused, it connects as replication_user."},
		{Name: "replication_user", Type: ocf.Text, Default: "postgres", Check: checkWord, Reloadable: true,
			Short: "Database user for replication",
			Long: "The database user with which replicas connect to the primary. It needs the attribute REPLICATION, " +
				"and for a rewind the right to run the functions that pg_rewind uses."},
		{Name: "conninfo", Type: ocf.Text, Reloadable: true,
			Short: "Extra connection settings for replication",
			Long: "Extra libpq settings for connections between the servers, such as " +
				"passfile=/var/lib/postgresql/.pgpass sslmode=require."},
		{Name: "bindir", Type: ocf.Text, Check: checkPath, Short: "Directory of the programs",
			Long: "The directory with postgres and pg_basebackup, or with gaussdb and gs_ctl. The default is the " +
				"packaged directory for the data directory's version."},
		{Name: "min_standbys", Type: ocf.Integer, Default: "0", Reloadable: true,
			Short: "Replicas that must have each commit",
			Long: `How many replicas must have a commit before it is acknowledged, even if commits must wait until
that many are available. With 0, a primary that has lost all its replicas continues alone; no other node is then
promoted until it has caught up.`},
		{Name: "disk_limit", Type: ocf.Integer, Default: "0", Reloadable: true,
			Short: "Disk usage limit, in percent",
			Long: `When a disk on any node reaches this usage, the database becomes read-only, so that no server
crashes on a full disk. Monitors warn at 80 % of this value. 0 disables the limit. It covers the file systems of
pgdata, pg_wal and the tablespaces.`},
		{Name: "disk_timeout", Type: ocf.Duration, Default: "20s", Reloadable: true,
			Short: "Disk timeout",
			Long: `A server whose disk has not completed a write for this long gives up its role, if commits can
then continue. It cannot be killed in that state, so its node is fenced. Allow for the time that a multipath
failover needs. 0 means that the server waits for the disk indefinitely.`},
		{Name: "sites", Type: ocf.Text, Reloadable: true,
			Short: "Order of the sites",
			Long: `The sites in the order in which they are preferred, such as "north south". A node's site is its
node attribute "site". A replica at the site of the old primary comes first.`},
		{Name: "site_wait", Type: ocf.Duration, Default: "0s", Reloadable: true,
			Short: "How long to prefer the site of a lost primary",
			Long: `For this long after the primary is lost, no replica at another site takes over, because the old
primary or another replica at its site may come back. A ready replica at the same site takes over at once. There is
no wait after a planned stop.`},
		{Name: "config_file", Type: ocf.Text, Check: checkPath, Short: "Path of postgresql.conf",
			Long: `The configuration file, if it is neither in the data directory nor in Debian's /etc/postgresql.`},
		{Name: "environment_file", Type: ocf.Text, Check: checkPath, Reloadable: true,
			Short: "File with variables for the server",
			Long: `A file with lines of the form NAME=VALUE, for the server and its archive_command. Debian's file
"environment" beside postgresql.conf is read anyway. A change takes effect at the next start of the server.`},
		{Name: "wal_directory", Type: ocf.Text, Check: checkPath, Reloadable: true, Short: "WAL directory of a new " +
			"replica",
			Long: "Where a base backup puts pg_wal. If it is not set, a pg_wal that is a symbolic link stays one."},
		{Name: "settings", Type: ocf.Text, Check: checkSettings, Reloadable: true, Short: "Settings of all servers",
			Long: `PostgreSQL settings for all servers, such as work_mem='8MB' max_connections='200'. They override
postgresql.conf, and ALTER SYSTEM overrides them. hcs database config changes this parameter.`},
		{Name: "never_promote", Type: ocf.Text, Reloadable: true, Short: "Nodes that are never promoted",
			Long: `Nodes whose replicas confirm commits, but are never promoted automatically.`},
		{Name: "async_nodes", Type: ocf.Text, Reloadable: true, Short: "Nodes with asynchronous replicas",
			Long: "Nodes whose replicas are asynchronous: commits do not wait for them. They are never promoted " +
				"automatically."},
		{Name: "delayed_nodes", Type: ocf.Text, Reloadable: true, Short: "Nodes with delayed replicas",
			Long: `Nodes whose replicas are asynchronous, and replay each commit only after apply_delay.`},
		{Name: "apply_delay", Type: ocf.Duration, Default: "1h", Min: 1, Reloadable: true, Short: "Delay of delayed_nodes",
			Long: `The recovery_min_apply_delay of the replicas on delayed_nodes.`},
	}
}

func checkPath(s string) error {
	if !strings.HasPrefix(s, "/") || s == "/" {
		return errors.New("an absolute path is needed")
	}
	return nil
}

func checkSettings(s string) error {
	_, err := pgsettings.Parse(s)
	return err
}

func checkWord(s string) error {
	if strings.ContainsAny(s, " '\\\"\n") {
		return errors.New("spaces, quotes and backslashes are not allowed here")
	}
	return nil
}

// with gives an action the instance that the call is about.
func with(run func(context.Context, *instance) error) func(context.Context, *ocf.Call) error {
	return func(ctx context.Context, c *ocf.Call) error {
		x := open(c)
		defer x.process().reportPostmaster()
		return x.lifecycle().classifyFailure(run(ctx, x))
	}
}

// checkInstalled returns an error if the server's user or program is missing.
func (x programs) checkInstalled() error {
	if _, err := x.lookupUser(); err != nil {
		return ocf.Errorf(ocf.ErrInstalled, "the server's user: %v", err)
	}
	if _, err := x.dir().account(); err != nil {
		return ocf.Errorf(ocf.ErrInstalled, "%v", err)
	}
	_, err := x.program(x.engine.traits().server)
	return err
}

// isRemoteNode goes by the node's ID, which is a number on a cluster node, and the name on any other.
func isRemoteNode(c *ocf.Call) bool {
	id := c.Meta("on_node_uuid")
	return id == c.Meta("on_node") && strings.Trim(id, "0123456789") != ""
}

func validate(c *ocf.Call) error {
	if c.Action == "start" && isRemoteNode(c) { // it is in no membership, so its replica could never stream
		return ocf.Errorf(ocf.ErrInstalled, "a remote node cannot run a database server; ban the clone from %s",
			c.Meta("on_node"))
	}
	if x := open(c); c.Action != "promote" || x.isOpenGauss() { // a running PostgreSQL is promoted without its programs
		if err := x.programs().checkInstalled(); err != nil {
			return x.lifecycle().classifyFailure(err)
		}
	}
	if c.Action == "validate-all" {
		return nil // by hand there is no clone around it
	}
	if c.Meta("promotable") != "true" && c.Meta("promoted_max") == "" || c.Meta("notify") != "true" {
		return ocf.Errorf(ocf.ErrConfigured, "this resource has to be a clone with the meta attributes promotable=true and notify=true")
	}
	return nil
}
