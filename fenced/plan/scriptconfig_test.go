package plan_test

import (
	"strconv"
	"strings"

	"github.com/holdfast-ha/holdfast/fenced/plan"
)

func (s *sim) setConfig(args []string) {
	for _, w := range args {
		name, value, _ := strings.Cut(w, "=")
		switch name {
		case "timeout":
			s.config.Timeout = duration(value)
		case "watchdog":
			s.config.Watchdog = duration(value)
		case "left_active":
			s.config.LeftActive = strings.Split(value, ",")
		case "sbd_devices":
			s.config.SBDDevices = strings.Split(value, ",")
		case "watchdog_hosts":
			s.config.WatchdogHosts = strings.Split(value, ",")
		case "rate":
			n, window, _ := strings.Cut(value, "/")
			s.config.RateLimit, _ = strconv.Atoi(n)
			s.config.RateWindow = duration(window)
		case "heartbeats":
			s.config.Heartbeats = true
		case "io":
			s.config.IOFence = map[string]plan.IOFence{"first": plan.IOFirst, "sufficient": plan.IOSufficient}[value]
		}
	}
	s.configure()
}
