package loop

import (
	"context"
	"errors"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

var errOver = errors.New("the daemon is stopping")

func TestRun_EveryCallIsLookedAtAndResultsAreToldOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := New(8, errOver)
		var did []string
		note := func(what string) Call { return func(time.Time) { did = append(did, what) } }
		for _, what := range []string{"a", "b", "c"} {
			if err := q.Post(note(what)); err != nil {
				t.Fatal(err)
			}
		}
		ctx, cancel := context.WithCancel(t.Context())
		go q.Run(ctx, Owner{Before: note("look"), After: func() { did = append(did, "tell") }})
		synctest.Wait()
		cancel()
		synctest.Wait()
		if want := []string{"look", "a", "look", "b", "look", "c", "tell"}; !slices.Equal(did, want) {
			t.Errorf("%q, want %q", did, want)
		}
	})
}

// A deadline counts before the first call, because something that an earlier session has left behind may be due.
func TestRun_WakesAtTheDeadline(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		due := began.Add(3 * time.Second)
		var woken []time.Duration
		q := New(8, errOver)
		go q.Run(t.Context(), Owner{Deadline: func() time.Time { return due }, Wake: func(now time.Time) {
			woken = append(woken, now.Sub(began))
			due = time.Time{}
		}})
		time.Sleep(10 * time.Second)
		if err := q.Do(t.Context(), func(now time.Time) { due = now.Add(time.Second) }); err != nil {
			t.Fatal(err)
		}
		time.Sleep(10 * time.Second)
		synctest.Wait()
		if want := []time.Duration{3 * time.Second, 11 * time.Second}; !slices.Equal(woken, want) {
			t.Errorf("woken after %v, want %v", woken, want)
		}
	})
}

// A client that goes away must know whether its call took place.
func TestDo_AfterAnErrorTheCallIsNeverExecuted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := New(8, errOver)
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		executed := false
		if err := q.Do(ctx, func(time.Time) { executed = true }); !errors.Is(err, context.DeadlineExceeded) {
			t.Fatalf("a loop that does not run: %v", err)
		}
		if q.Alive(ctx) {
			t.Error("a loop that does not run is alive")
		}
		go q.Run(t.Context(), Owner{})
		if !q.Alive(t.Context()) {
			t.Error("a loop that runs is not alive")
		}
		if executed {
			t.Error("the call was executed after its caller had gone")
		}
	})
}

func TestDo_WaitsForACallThatHasBegun(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := New(8, errOver)
		go q.Run(t.Context(), Owner{})
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		v, err := Ask(ctx, q, func() int { time.Sleep(time.Minute); return 7 })
		if v != 7 || err != nil {
			t.Errorf("%d, %v", v, err)
		}
	})
}

func TestEnd_NobodyWaitsAnyMore(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := New(1, errOver)
		ctx, cancel := context.WithCancel(t.Context())
		go q.Run(ctx, Owner{})
		_ = q.Post(func(time.Time) { <-q.Ended() }) // occupies the loop
		synctest.Wait()
		var callers sync.WaitGroup
		errs := make(chan error, 3)
		for range 2 {
			callers.Go(func() { errs <- q.Post(func(time.Time) {}) })
		}
		callers.Go(func() { errs <- q.Do(context.Background(), func(time.Time) {}) })
		for range 3 {
			q.Enqueue(func(time.Time) {})
		}
		synctest.Wait()
		cancel()
		callers.Wait()
		close(errs)
		refused := 0
		for err := range errs {
			if errors.Is(err, errOver) {
				refused++
			} else if err != nil {
				t.Error(err)
			}
		}
		if refused < 2 { // one place was free
			t.Errorf("%d of 3 callers heard of the end", refused)
		}
		if err := q.Post(func(time.Time) {}); !errors.Is(err, errOver) {
			t.Errorf("after the end: %v", err)
		}
		q.Enqueue(func(time.Time) { t.Error("executed after the end") })
	})
}

func TestEnd_DropsQueuedAndLaterCalls(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := New(8, errOver)
		executed, flushed := 0, 0
		q.Enqueue(func(time.Time) { executed++; q.End() })
		q.Enqueue(func(time.Time) { t.Error("a queued call was executed after End") })
		go q.Run(t.Context(), Owner{After: func() { flushed = executed }})
		synctest.Wait()
		if flushed != 1 {
			t.Errorf("After saw %d calls, want the one that was executed before End", flushed)
		}
		q.Enqueue(func(time.Time) { t.Error("a call that was enqueued after End was executed") })
		synctest.Wait()
	})
}

func TestEnqueue_LosesNothingBeyondTheBound(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := New(2, errOver)
		n := 0
		for range 50 {
			q.Enqueue(func(time.Time) { n++ })
		}
		go q.Run(t.Context(), Owner{})
		synctest.Wait()
		got, err := Ask(t.Context(), q, func() int { return n })
		if got != 50 || err != nil {
			t.Errorf("%d of 50 calls, %v", got, err)
		}
	})
}

func TestEarliest_ZeroIsNoDeadline(t *testing.T) {
	a := time.Unix(10, 0)
	b := a.Add(time.Second)
	if got := Earliest(time.Time{}, b, a, time.Time{}); !got.Equal(a) {
		t.Error(got)
	}
	if got := Earliest(time.Time{}); !got.IsZero() {
		t.Error(got)
	}
}
