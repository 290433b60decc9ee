// Package opengauss gives the nodes of the lab a stand-in for openGauss, which Debian does not have: its programs and functions, as far as the agent
// uses them, on top of a real PostgreSQL. So commits are really replicated, and can really be lost. That openGauss answers in this way is not proven here.
package opengauss

import (
	"context"
	"embed"
	"fmt"
	"path"

	"github.com/holdfast-ha/holdfast/tests/lab"
	"github.com/holdfast-ha/holdfast/tests/lab/postgres"
)

// Programs is the directory of the stand-in's programs on each node.
const Programs = "/opt/opengauss/bin"

//go:embed bin functions.sql
var files embed.FS

// Init installs the stand-in on nodes that are on. The first one gets a database, the others only a postgresql.conf.
func Init(ctx context.Context, nodes []*lab.Node) error {
	if err := postgres.Init(ctx, nodes[0], "wal_keep_size = 128MB\n"); err != nil {
		return err
	}
	settings, err := nodes[0].ReadFile(postgres.Data + "/postgresql.conf")
	if err != nil {
		return err
	}
	for _, n := range nodes {
		own := fmt.Sprintf("application_name = '%s'\n%s", InstalledName(n), channels(n, nodes))
		if err := install(ctx, n, string(settings)+own); err != nil {
			return err
		}
	}
	_, err = nodes[0].Exec(ctx, "sh", "-ec", `setpriv --reuid=postgres --regid=postgres --clear-groups "$1/postgres" --single -j -D "$2" -c config_file="$2/plain.conf" -c exit_on_error=on postgres <"$3" >/dev/null`,
		"init", postgres.Programs(), postgres.Data, path.Dir(Programs)+"/functions.sql")
	return err
}

// InstalledName is the application_name, and so the slot name, that openGauss's installer has given a server.
func InstalledName(n *lab.Node) string { return fmt.Sprintf("dn_%d", 6000+n.ID) }

// channels are the settings by which a server knows the others.
func channels(n *lab.Node, all []*lab.Node) (lines string) {
	i := 0
	for _, o := range all {
		if o != n {
			i++
			lines += fmt.Sprintf("replconninfo%d = 'localhost=%s localport=%d remotehost=%s remoteport=%[3]d'\n", i, n.Addr(0), postgres.Port, o.Addr(0))
		}
	}
	return lines
}

const setup = `mkdir -p "$1/../lib"; ln -s "$2/postgres" "$1/../lib/gaussdb"; ln -s "$2" "$1/../postgresql"
data=$3; . "$1/common"; plain; chown -R postgres: "$3"; chmod 700 "$3"`

func install(ctx context.Context, n *lab.Node, settings string) error {
	for _, name := range []string{"bin/common", "bin/gaussdb", "bin/gs_ctl", "bin/gsql", "bin/take_config", "functions.sql"} {
		text, err := files.ReadFile(name)
		if err == nil {
			err = n.WriteFile(path.Join(path.Dir(Programs), name), text, 0o755)
		}
		if err != nil {
			return err
		}
	}
	if err := n.WriteFile(postgres.Data+"/postgresql.conf", []byte(settings), 0o600); err != nil {
		return err
	}
	_, err := n.Exec(ctx, "sh", "-ec", setup, "setup", Programs, postgres.Programs(), postgres.Data)
	return err
}
