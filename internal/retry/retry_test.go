package retry

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"
)

func TestDo(t *testing.T) {
	busy, denied := errors.New("busy"), errors.New("denied")
	for name, c := range map[string]struct {
		last func(context.Context) error // from shortly before the deadline
		want error
	}{
		"late success":    {func(context.Context) error { return nil }, nil},
		"permanent error": {func(context.Context) error { return denied }, denied},
		"timeout":         {func(context.Context) error { return busy }, busy},
		"interrupted":     {func(ctx context.Context) error { <-ctx.Done(); return ctx.Err() }, busy},
	} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			begin := time.Now()
			err := Do(ctx, time.Second, func(err error) bool { return err == busy }, func() error {
				if time.Since(begin) < 58*time.Second {
					return busy
				}
				return c.last(ctx)
			})
			if err != c.want {
				t.Errorf("%s: got %v, want %v", name, err, c.want)
			}
		})
	}
}
