package executor

import (
	"context"
	"log/slog"
	"regexp"
	"strings"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/clusterfile/agent"
	"github.com/holdfast-ha/holdfast/internal/redact"
)

// Without HA_LOGFACILITY, ocf_log writes to stderr. The lines are copied to crmd's log while the agent runs, so they
// need no syslog daemon, name their operation, and stay available as the output of a failed operation.

const (
	// maxLoggedLines bounds the lines that are logged for one run of an agent.
	maxLoggedLines = 200
	// maxLoggedLine bounds one line, in bytes.
	maxLoggedLine = 1024
	// repeatInterval is how often a line is logged that a recurring monitor prints on every run.
	repeatInterval = 5 * time.Minute
	// maxRepeats bounds the lines that are remembered for that.
	maxRepeats = 1024
)

// ocfLogPrefix matches the date and the severity with which ocf_log begins a line.
var ocfLogPrefix = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^.{0,64}?(CRIT|ERROR|WARNING|INFO|NOTICE|DEBUG|notice|warning|error): +`)
})

// parseAgentLine splits a line of stderr into its severity and its message.
func parseAgentLine(line string) (slog.Level, string) {
	if reason, is := strings.CutPrefix(line, exitReasonPrefix); is {
		return slog.LevelWarn, reason
	}
	m := ocfLogPrefix().FindStringSubmatch(line)
	if m == nil {
		return slog.LevelInfo, line
	}
	message := line[len(m[0]):]
	if m[1] == strings.ToLower(m[1]) { // may be a part of another program's message
		message = line
	}
	switch strings.ToUpper(m[1]) {
	case "CRIT", "ERROR":
		return slog.LevelError, message
	case "WARNING":
		return slog.LevelWarn, message
	case "DEBUG":
		return slog.LevelDebug, message
	}
	return slog.LevelInfo, message
}

// repeatFilter remembers when the lines of recurring monitors were logged.
type repeatFilter struct {
	mu     sync.Mutex
	logged map[[2]string]time.Time
}

func (f *repeatFilter) isDue(operation, message string, now time.Time) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	key := [2]string{operation, message}
	if at, seen := f.logged[key]; seen && now.Sub(at) < repeatInterval {
		return false
	}
	if f.logged == nil || len(f.logged) >= maxRepeats {
		f.logged = map[[2]string]time.Time{}
	}
	f.logged[key] = now
	return true
}

// agentLogger returns the function that logs the stderr lines of one run of an agent. fromFiles are the values of the
// parameters that are kept out of the CIB.
func (e *Executor) agentLogger(op Op, fromFiles map[string]string) func(line string) {
	lines := 0
	return func(line string) {
		level, message := parseAgentLine(strings.TrimSpace(line))
		if message == "" || message == timeoutMarker || !e.log.Enabled(context.Background(), level) {
			return
		}
		if lines++; lines > maxLoggedLines+1 {
			return
		} else if lines > maxLoggedLines {
			level, message = slog.LevelWarn, "(further lines are not logged)"
		}
		if op.IntervalMs > 0 && !e.repeats.isDue(op.Key(), bounded(message, maxLoggedLine), time.Now()) {
			return
		}
		a := e.cache.peek(op.Class + ":" + op.Provider + ":" + op.Type)
		message = bounded(redact.AgentOutput(message, op.Params, func(name string) bool {
			_, fromFile := fromFiles[name]
			return fromFile || agent.IsSecret(a, name)
		}), maxLoggedLine)
		e.log.Log(context.Background(), level, "agent log", "op", op.Key(), "line", message)
	}
}
