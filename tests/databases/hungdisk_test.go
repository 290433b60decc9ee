package databases

import (
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/tests/lab"
	"github.com/holdfast-ha/holdfast/tests/lab/holdfast"
	"github.com/holdfast-ha/holdfast/tests/lab/postgres"
	"github.com/holdfast-ha/holdfast/tests/lab/power"
	"github.com/holdfast-ha/holdfast/tests/lab/trial"
)

// formOnVolumes returns two servers under writes. A node that is fenced stays off.
func formOnVolumes(t *testing.T, hangsDevice bool) (w *world, clients *writers, primary, replica *lab.Node) {
	if err := lab.Volumes(); err != nil {
		t.Skip(err)
	}
	volume := &lab.Volume{At: disk, Size: 400 << 20, HangsDevice: hangsDevice}
	w = form(t, 2, "", holdfast.Options{Options: lab.Options{Volume: volume}}, "disk_timeout=5s")
	for _, n := range w.Nodes() {
		w.Power.Behave(n.Name, power.Behaviour{KeepOff: true})
	}
	clients, primary = w.write(), w.primary()
	return w, clients, primary, trial.Others(w.Nodes(), primary)[0]
}

// checkTakeover expects that a survivor commits again, and that the agent has ended an operation because of the disk.
// No operation may have run into its timeout.
func (w *world) checkTakeover(clients *writers, survivor *lab.Node, operation string) {
	w.T.Helper()
	w.settles(survivor.Name+" is the primary", func() (bool, error) {
		return postgres.Primary(w.Ctx, []*lab.Node{survivor}) != nil, nil
	})
	clients.goOn("hung disk")
	clients.check()
	hasEnded := false
	for line := range strings.Lines(w.Nodes()[0].Console() + w.Nodes()[1].Console()) {
		hasEnded = hasEnded || strings.Contains(line, operation+": error (the disk of ")
		if strings.Contains(line, ": Timed Out") {
			w.T.Errorf("an operation has waited for the disk: %s", line)
		}
	}
	if !hasEnded {
		w.T.Errorf("%s has not failed because of the disk", operation)
	}
}

func TestHungDisk_ThatBlocksReads(t *testing.T) {
	w, clients, primary, replica := formOnVolumes(t, true)
	w.Must(postgres.HangDisk(w.Ctx, primary))
	w.checkTakeover(clients, replica, "db_stop_0 on "+primary.Name)
}

// No monitor has seen the disk hang.
func TestHungDisk_DuringADemotion(t *testing.T) {
	w, clients, primary, replica := formOnVolumes(t, false)
	w.Must(primary.HangVolume())
	w.hcs(replica, "node", "standby", primary.Name)
	w.checkTakeover(clients, replica, "db_demote_0 on "+primary.Name)
}

// holdPromotion makes the next promotion wait while the file /run/promote.held exists.
const holdPromotion = `set -e; cd /usr/lib/ocf/resource.d/holdfast; mkdir /var/agent; cp -P postgres /var/agent
cat >held <<'EOF'
#!/bin/sh
if [ "$1" = promote ] && mv /run/promote.hold /run/promote.held 2>/dev/null; then
	while [ -e /run/promote.held ]; do sleep 0.05; done
fi
exec /var/agent/postgres "$@"
EOF
chmod 755 held; mv held postgres; touch /run/promote.hold`

// The agent's own write blocks, and cannot be killed.
func TestHungDisk_DuringAPromotion(t *testing.T) {
	w, clients, primary, candidate := formOnVolumes(t, false)
	_, err := candidate.Exec(w.Ctx, "sh", "-c", holdPromotion)
	w.Must(err)
	_, err = primary.Exec(w.Ctx, "sh", "-c", "hcs database switchover db "+candidate.Name+" >/dev/null 2>&1 &")
	w.Must(err)
	w.settles("the promotion has begun", func() (bool, error) {
		_, err := candidate.Exec(w.Ctx, "test", "-e", "/run/promote.held")
		return err == nil, err
	})
	w.Must(candidate.HangVolume())
	_, err = candidate.Exec(w.Ctx, "rm", "/run/promote.held")
	w.Must(err)
	w.checkTakeover(clients, primary, "db_promote_0 on "+candidate.Name)
}
