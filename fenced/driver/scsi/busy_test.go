package scsi

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-ha/holdfast/fenced/scsipr"
)

type busyTransport struct{ until time.Time }

func (b *busyTransport) Close() {}

func (b *busyTransport) Do(context.Context, []byte, []byte, int) ([]byte, byte, []byte, error) {
	if time.Now().Before(b.until) {
		return nil, scsipr.Busy, nil, nil
	}
	return nil, scsipr.Good, nil, nil
}

func TestUnit_BusyIsRetriedWithinTheTimeout(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		b := &busyTransport{time.Now().Add(25 * time.Second)}
		u := &unit{paths: []*path{{"sda", b}}}
		if _, err := u.register(ctx, 1, false); err != nil {
			t.Error(err)
		}
		for _, inTime := range []bool{true, false} {
			b.until = time.Now().Add(25 * time.Second)
			if err := u.send(ctx, scsipr.Out{Action: scsipr.Reserve}); (err == nil) != inTime {
				t.Errorf("in time %v: %v", inTime, err)
			}
		}
	})
}
