package databases

import (
	"context"
	"fmt"
	"strconv"
	"strings"

	"github.com/holdfast-ha/holdfast/tests/lab"
	"github.com/holdfast-ha/holdfast/tests/lab/holdfast"
	"github.com/holdfast-ha/holdfast/tests/lab/postgres"
)

// spare is a machine outside of the cluster, on which the DBA makes backups, restores and clones.
func (w *world) spare() *lab.Node { return w.Bare()[0] }

// spareData is the data directory on that machine.
const spareData = "/var/tmp/spare"

// backUp makes a base backup of a server. It has no WAL, so it is useless without the archive.
func (w *world) backUp(n *lab.Node) error {
	dir := fmt.Sprintf("%s/backup%d", postgres.Repository, len(w.backups))
	_, err := postgres.Shell(w.Ctx, w.spare(), `pg_basebackup -d "$1" -D "$2" -Ft -Z 1 -X none -c fast -w`,
		"host="+n.Name+" "+postgres.Conninfo, dir)
	if err == nil {
		w.backups = append(w.backups, dir)
	}
	return err
}

// restore starts a backup on the spare machine, and returns when that has replayed the archive and takes writes.
func (w *world) restore(ctx context.Context, backup, options string) error {
	if err := w.stopSpare(); err != nil {
		return err
	}
	_, err := postgres.Shell(ctx, w.spare(), `mkdir -m 700 "$1"; cd "$1"; tar xzf "$2/base.tar.gz"
		rm -f standby.signal postgresql.auto.conf; touch recovery.signal
		pg_ctl -D . -l log -w -t 170 -o "-c hot_standby=off -c fsync=off $3" start >/dev/null || true
		until [ "$(psql -XAtc 'select pg_is_in_recovery()' 2>/dev/null)" = f ]; do
			pg_ctl -D . status >/dev/null || { tail log >&2; exit 1; }
			sleep 0.2
		done`, spareData, backup, options)
	return err
}

// stopSpare ends the server of the spare machine, and deletes its database.
func (w *world) stopSpare() error {
	_, err := postgres.Shell(w.Ctx, w.spare(), `pg_ctl -D "$1" -m immediate stop >/dev/null 2>&1 || true; rm -rf "$1"`,
		spareData)
	return err
}

// checkArchive rolls each backup forward through the archive, and expects every acknowledged write.
func (w *world) checkArchive(writers *writers) {
	w.T.Helper()
	primary := w.primary()
	last := w.sql(primary, "create table end_of_test (); select pg_walfile_name(pg_current_wal_lsn())")
	timeline, err := strconv.ParseUint(last[:8], 16, 32)
	w.Must(err)
	w.sql(primary, "select pg_switch_wal()")
	w.settles(last+" is archived", func() (bool, error) {
		_, err := primary.Exec(w.Ctx, "test", "-e", postgres.Repository+"/wal/"+last+".gz")
		return err == nil, err
	})
	// The newest timeline in the archive may be that of a trial restore.
	options := fmt.Sprintf("-c archive_mode=off -c recovery_target_timeline=%d", timeline)
	for _, backup := range w.backups {
		// A former primary may still be archiving what it had left.
		w.Must(holdfast.Poll(w.Ctx, backup+" is rolled forward", patience, func(ctx context.Context) (bool, error) {
			if err := w.restore(ctx, backup, options); err != nil {
				return false, err
			}
			lost, err := writers.findLost(w.spare())
			if err == nil && len(lost) > 0 {
				log, _ := w.spare().Exec(ctx, "tail", "-n", "20", spareData+"/log")
				files, _ := w.spare().Exec(ctx, "ls", postgres.Repository+"/wal")
				err = fmt.Errorf("%d writes are missing, from timeline %d on:\n%s\nThe archive has %s",
					len(lost), lost[0].timeline, log, strings.Fields(files))
			}
			return err == nil, err
		}))
	}
	w.T.Logf("%d backups were rolled forward to timeline %d, with every acknowledged write", len(w.backups), timeline)
}
