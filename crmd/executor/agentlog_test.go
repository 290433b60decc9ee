package executor

import (
	"log/slog"
	"strings"
	"testing"
)

func TestAgentLogger_KeepsSeverityHidesSecretsAndBoundsOutput(t *testing.T) {
	var log strings.Builder
	e := &Executor{log: slog.New(slog.NewTextHandler(&log, nil))}
	monitor := Op{Rsc: "db", Task: "monitor", IntervalMs: 2000,
		Params: map[string]string{"passwd": "hunter2", "pin": "4711"}}
	for range 3 {
		say := e.agentLogger(monitor, map[string]string{"pin": "4711"})
		say("Jan 14 10:38:01 WARNING: login with hunter2 and 4711 is slow")
		say("Jan 14 10:38:01 DEBUG: details")
		say(timeoutMarker)
	}
	const want = `level=WARN msg="agent log" op=db_monitor_2000 line="login with (secret) and (secret) is slow"`
	if got := log.String(); strings.Count(got, "\n") != 1 || !strings.Contains(got, want) {
		t.Errorf("three equal runs have logged\n%s", got)
	}
	log.Reset()
	say := e.agentLogger(Op{Rsc: "db", Task: "start"}, nil)
	for range 2 * maxLoggedLines {
		say("waiting")
	}
	if n := strings.Count(log.String(), "\n"); n != maxLoggedLines+1 {
		t.Errorf("a noisy start has logged %d lines", n)
	}
}
