package executor

import (
	"bytes"
	"log/slog"
	"os"
	"sync/atomic"
	"testing"

	"github.com/holdfast-ha/holdfast/cib/lrm"
)

// retryCounter is a log that counts the waits for an agent.
type retryCounter struct{ atomic.Int32 }

func (c *retryCounter) Write(line []byte) (int, error) {
	c.Add(int32(bytes.Count(line, []byte("retrying"))))
	return len(line), nil
}

func startReplaceable(t *testing.T) (l *lab, path string, retries *retryCounter) {
	retries = new(retryCounter)
	l = newLab(t, func(c *Config) { c.Log = slog.New(slog.NewTextHandler(retries, nil)) })
	path = l.write("ocf/test/app", "#!/bin/sh\n")
	l.steps(ocfOp("app", ""), "start", 0)
	return l, path, retries
}

func TestReplacedAgent_IsAwaited(t *testing.T) {
	for name, begin := range map[string]func(path string) (finish func() error, err error){
		"missing": func(path string) (func() error, error) {
			return func() error { return os.Rename(path+".new", path) }, os.Rename(path, path+".new")
		},
		"empty": func(path string) (func() error, error) {
			return func() error { return os.WriteFile(path, []byte("#!/bin/sh\n"), 0o755) }, os.Truncate(path, 0)
		},
		"not executable": func(path string) (func() error, error) {
			return func() error { return os.Chmod(path, 0o755) }, os.Chmod(path, 0o644)
		},
	} {
		t.Run(name, func(t *testing.T) {
			l, path, retries := startReplaceable(t)
			finish, err := begin(path)
			if err != nil {
				t.Fatal(err)
			}
			id := l.submit(ocfOp("app", "stop"))
			eventually(t, "the stop waits", func() bool { return retries.Load() == 1 })
			if err := finish(); err != nil {
				t.Fatal(err)
			}
			if r := l.result(func(r Result) bool { return r.CallID == id }); r.Status != lrm.Done || r.RC != lrm.RCOK {
				t.Errorf("the stop failed: %+v", r)
			}
		})
	}
}

func TestRemovedAgent_IsAwaitedOnceAndOnlyForAnActiveResource(t *testing.T) {
	l, path, retries := startReplaceable(t)
	if err := os.Remove(path); err != nil {
		t.Fatal(err)
	}
	inactive, monitor := ocfOp("app", "monitor"), ocfOp("app", "monitor")
	inactive.Rsc, monitor.TimeoutMs = "r2", 100
	for i, op := range []Op{inactive, monitor, ocfOp("app", "stop")} {
		if r := l.do(op); r.Status != lrm.NotInstalled || int(retries.Load()) != min(i, 1) {
			t.Errorf("%s after %d waits: %+v", op.Key(), retries.Load(), r)
		}
	}
}
