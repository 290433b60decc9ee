package detect

import (
	"fmt"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/api"
)

var daemonCrashed = Rule{
	Name:  "daemon.crashed",
	Title: "a daemon of Holdfast crashed and was restarted",
	Doc: "How often corosyncd, crmd or fenced exited without a clean shutdown and was restarted. " +
		"Resources keep running, but the node recovers nothing while crmd is down, " +
		"and is fenced if corosyncd stays down.",
	Thresholds: []Threshold{
		{"window", "seconds", 900, "crashes within this time count; a single one is only information"},
		{"warning", "count", 2, "crashes of one daemon"},
		{"critical", "count", 4, "crashes of one daemon"},
	},
	Advice: []string{
		"Read the daemon's last lines before the restart: journalctl -u 'holdfast*', or /var/lib/holdfast/node.log.",
		"A daemon that logs nothing was killed: check the kernel log for the OOM killer, and systemd's watchdog.",
		"Move the resources away until the cause is fixed: hcs node standby NODE."},
	look: func(l *look) []Finding {
		var out []Finding
		window := time.Duration(l.limit("window") * float64(time.Second))
		oldest := l.now.At - window.Milliseconds()
		for _, d := range l.now.Crashes {
			recent := slices.DeleteFunc(slices.Clone(d.At), func(at int64) bool { return at < oldest })
			if len(recent) > 0 {
				out = append(out, describeCrashes(l, d.Daemon, recent, window))
			}
		}
		return out
	},
}

func describeCrashes(l *look, daemon string, at []int64, window time.Duration) Finding {
	n := float64(len(at))
	f := Finding{Subject: daemon, Level: Info, Summary: daemon + " crashed and was restarted", Evidence: []api.Evidence{
		fact("crashes", num(n), num(l.limit("warning"))), fact("last restart", ms(l.now.At-at[len(at)-1])+" ago", "")}}
	if n > 1 {
		f.Summary += fmt.Sprintf(" %d times within %s", len(at), ms(window.Milliseconds()))
	}
	switch reached := func(name string) bool { return l.limit(name) > 0 && n >= l.limit(name) }; {
	case reached("critical"):
		f.Level = Critical
	case reached("warning"):
		f.Level = Warning
	}
	return f
}
