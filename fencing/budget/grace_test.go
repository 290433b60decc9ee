package budget

import (
	"testing"
	"time"
)

func TestDerive_LimitsTheGraceToWhatAWatchdogAllows(t *testing.T) {
	disk := SBD{From: "/dev/sdb", Watchdog: 5 * s, Msgwait: 10 * s}
	for name, x := range map[string]struct {
		cluster Cluster
		want    time.Duration
	}{
		"no watchdog":       {Cluster{}, 7 * s},
		"a disk":            {Cluster{SBD: disk}, 2800 * time.Millisecond},
		"a long msgwait":    {Cluster{SBD: SBD{From: "/dev/sdb", Watchdog: 15 * s, Msgwait: 30 * s}}, 7 * s},
		"a derived timeout": {Cluster{Presumed: -1}, 2800 * time.Millisecond},
		"a long timeout":    {Cluster{SBD: SBD{From: "its settings"}, Presumed: 12 * s}, 4800 * time.Millisecond},
		"the shorter of both": {Cluster{SBD: disk, Presumed: time.Minute, Devices: []Device{{Kind: Disk}}},
			2800 * time.Millisecond},
		"a timeout without room": {Cluster{Presumed: 7 * s}, 0},
	} {
		x.cluster.Suspicion = 7 * s
		if got := Derive(x.cluster).Suspicion; got != x.want {
			t.Errorf("%s: the grace period is %v, want %v", name, got, x.want)
		}
	}
}
