package wakeup

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestTicker_TicksTogetherWithOneThatStartedEarlier(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(130 * time.Millisecond)
		slow := NewTicker(2 * time.Second)
		defer slow.Stop()
		time.Sleep(1500 * time.Millisecond)
		fast := NewTicker(time.Second)
		first := <-slow.C
		if got := <-fast.C; !got.Equal(first) {
			t.Errorf("the tickers tick at %v and %v", first, got)
		}
		if got := (<-fast.C).Sub(first); got != time.Second {
			t.Errorf("the next tick comes after %v", got)
		}
		fast.Stop()
		if <-slow.C; len(fast.C) > 0 {
			t.Error("a stopped ticker has ticked")
		}
	})
}
