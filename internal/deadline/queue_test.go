package deadline_test

import (
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/internal/deadline"
)

func TestQueue_OrdersByDeadlineAndDropsWhatIsVoid(t *testing.T) {
	var q deadline.Queue[string]
	for i, second := range []int64{3, 1, 2, 1, 1} {
		q.Add(time.Unix(second, 0), "abcde"[i:i+1])
	}
	taken := "d"
	isValid := func(_ time.Time, name string) bool { return !strings.Contains(taken, name) }
	for at, name := q.First(isValid); !at.IsZero(); at, name = q.First(isValid) {
		taken += name
	}
	if taken != "dbeca" {
		t.Errorf("the order is %s", taken)
	}
}
