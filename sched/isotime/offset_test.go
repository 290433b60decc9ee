package isotime

import (
	"testing"
	"time"
)

func TestParse_AttachedOffsetCounts(t *testing.T) {
	now := FromUnix(0, time.FixedZone("", 7*3600))
	want := time.Date(2030, 5, 1, 10, 0, 0, 0, time.UTC).Unix()
	for _, text := range []string{"2030-05-01T12:00:00+02:00", "2030-05-01 12:00:00 +02:00", "2030-05-01T12:00+02",
		"20300501T1200+0200", "2030-05-01T04:30:00-05:30", "2030-05-01T12:00:00.25+02:00", "2030-05-01T17:00:00"} {
		if got, ok := Parse(text, now); !ok || got.Unix() != want {
			t.Errorf("%s: valid %v, off by %d s", text, ok, got.Unix()-want)
		}
	}
}
