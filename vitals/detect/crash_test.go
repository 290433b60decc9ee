package detect

import (
	"testing"

	"github.com/holdfast-ha/holdfast/api"
)

func TestDaemonCrashed(t *testing.T) {
	for n, severity := range map[int]string{1: "info", 2: "warning", 4: "critical"} {
		b := newBench(t, nil)
		crashes := api.DaemonCrashes{Daemon: "crmd", At: []int64{start.UnixMilli() - 3_600_000}}
		for range n {
			crashes.At = append(crashes.At, start.UnixMilli())
		}
		b.run(910, func(_ int, v *api.Vitals) { v.Crashes = []api.DaemonCrashes{crashes} })
		b.expect("0 +daemon.crashed "+severity+" crmd", "901 -daemon.crashed")
	}
}
