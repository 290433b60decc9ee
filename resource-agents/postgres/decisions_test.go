package postgres

import (
	"context"
	"errors"
	"os"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/resource-agents/arbitration"
)

func TestShutdown_Signal(t *testing.T) {
	const s = time.Second
	for name, c := range map[string]struct {
		state shutdown
		want  syscall.Signal
	}{
		"at first":                       {shutdown{}, syscall.SIGINT},
		"a hung archiver in a handover":  {shutdown{elapsed: 5 * s, idle: 4 * s, hasSuccessor: true}, syscall.SIGQUIT},
		"a slow archiver at a last stop": {shutdown{elapsed: 5 * s, idle: 4 * s}, syscall.SIGINT},
		"a replica that still receives": {shutdown{elapsed: 15 * s, hasSenders: true, hasSuccessor: true},
			syscall.SIGINT},
		"a long checkpoint":            {shutdown{elapsed: 30 * s, checkpointing: true}, syscall.SIGINT},
		"a backend that does not exit": {shutdown{elapsed: 30 * s}, syscall.SIGQUIT},
		"near the timeout":             {shutdown{elapsed: 50 * s, checkpointing: true}, syscall.SIGKILL},
	} {
		if c.state.limit = time.Minute; c.state.signal() != c.want {
			t.Errorf("%s: got %v, want %v", name, c.state.signal(), c.want)
		}
	}
}

func TestCheckOverwrite_KeepsADelayedReplica(t *testing.T) {
	for cause, want := range map[resyncCause]bool{requested: false, diverged: true, walRemoved: true} {
		m := arbitration.Member{Node: "n3", Term: 2}
		if err := checkOverwrite(configuration{}, m, arbitration.Delayed, cause); errors.Is(err, errRetained) != want {
			t.Errorf("%s: %v", cause, err)
		}
		if err := checkOverwrite(configuration{}, m, "", cause); err != nil {
			t.Errorf("%s, without a delay: %v", cause, err)
		}
	}
}

func TestJudgeCommits(t *testing.T) {
	const uncertain, blocked = arbitration.CommitsUncertain, arbitration.CommitsBlocked
	type senders = []arbitration.Sender
	record := arbitration.Record{Rule: arbitration.Rule{Copies: 2, Members: []string{"n1", "n2", "n3"}}}
	stalled := func(node string) arbitration.Sender { return arbitration.Sender{Node: node, BehindSince: time.Second} }
	for _, c := range []struct {
		senders        senders
		previous, want arbitration.Commits
		alarm          string
	}{
		{senders{{Node: "n2"}, stalled("n4")}, blocked, "", ""},
		{senders{{Node: "n2"}, stalled("n3")}, "", "", "n3 stopped confirming WAL"},
		{senders{stalled("n2"), stalled("n3")}, "", blocked, "commits hang: n2 and n3 stopped confirming WAL"},
		{senders{{Node: "n2", BehindSince: time.Minute}, {Node: "n3"}}, "", "", ""},
		{senders{{Node: "n3", BehindSince: time.Minute}}, "", uncertain, ""},
		{nil, "", uncertain, ""},
		{nil, uncertain, blocked, "commits hang: 0 of 1 required replicas are connected"},
	} {
		h := arbitration.Health{Senders: c.senders}
		got, alarms := judgeCommits(time.Minute, record, h, c.previous)
		if got != c.want || strings.Join(alarms, ";") != c.alarm {
			t.Errorf("%+v: got %q and %q", c, got, alarms)
		}
	}
}

func TestAwaitProgress_TellsBusyFromStalled(t *testing.T) {
	record := arbitration.Record{Rule: arbitration.Rule{Copies: 2, Members: []string{"n1", "n2"}}}
	for name, c := range map[string]struct {
		probe   arbitration.Probe
		flushed uint64
		want    arbitration.Commits
	}{
		"busy":    {arbitration.Probe{Node: "n2", Result: arbitration.ProbeOK}, 6, ""},
		"stalled": {arbitration.Probe{Node: "n2", Result: arbitration.ProbeOK}, 5, arbitration.CommitsUncertain},
		"not awaited": {arbitration.Probe{Node: "n2", Result: arbitration.ProbeSuspect}, 6,
			arbitration.CommitsUncertain},
	} {
		now := monotonic() + time.Hour // so that a slow test sees no stall
		h := arbitration.Health{Senders: []arbitration.Sender{{Node: "n2", Flushed: 5, BehindSince: now}},
			Probes: []arbitration.Probe{c.probe}}
		awaitProgress(t.Context(), record, &h, func(context.Context) (uint64, []receiver, error) {
			return 9, []receiver{{node: "n2", flushed: c.flushed}}, nil
		})
		if got, _ := judgeCommits(now, record, h, ""); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

// A replica started without its tablespace, and was promoted with a part of the rows.
func TestVolumes_AMissingTablespaceIsFound(t *testing.T) {
	data, space := t.TempDir()+"/shop[1]", t.TempDir() // the brackets are not a pattern
	if err := errors.Join(os.MkdirAll(data+"/pg_tblspc", 0o700), os.WriteFile(data+"/PG_VERSION", []byte("15"), 0o600),
		os.Symlink(space, data+"/pg_tblspc/16384")); err != nil {
		t.Fatal(err)
	}
	x := bare(instance{data: data})
	if err := x.dir().checkVolumes(); err == nil || !strings.Contains(err.Error(), space) {
		t.Errorf("an empty mount point: %v", err)
	}
	if err := errors.Join(os.Mkdir(space+"/PG_15_202209061", 0o700), x.dir().checkVolumes()); err != nil {
		t.Errorf("a mounted tablespace: %v", err)
	}
}

func TestFindStuckReplay(t *testing.T) {
	r := arbitration.Record{Primary: "n1", Rule: arbitration.Rule{Copies: 2, Members: []string{"n1", "n2", "n3"}}}
	report := func(flushed, replayedOnN2 uint64) arbitration.Health {
		return arbitration.Health{Primary: true, Position: flushed, Senders: []arbitration.Sender{
			{Node: "n2", Flushed: flushed, Replayed: replayedOnN2}, {Node: "n3", Flushed: flushed, Replayed: 1}}}
	}
	for name, c := range map[string]struct {
		previous, now arbitration.Health
		want          uint64
	}{
		"paused":                     {report(7, 5), report(9, 5), 5},
		"slow":                       {report(7, 5), report(9, 6), 0},
		"a write after an idle time": {report(5, 5), report(9, 5), 0},
		"the first report":           {arbitration.Health{}, report(9, 5), 0},
	} {
		if got := findStuckReplay(r, c.previous, c.now); got != c.want {
			t.Errorf("%s: got %d, want %d", name, got, c.want)
		}
	}
}
