package postgres

import "testing"

func TestMarks_KeepTheNewestRecordOfTheNewestTimeline(t *testing.T) {
	own := positionMarks{Generation: 4, Timeline: 2, Record: walRecord{100, 140, 7}}
	for text, want := range map[string]walRecord{
		`{"generation":4,"timeline":2,"record":"140-200:4294967295"}`: {140, 200, 1<<32 - 1},
		`{"generation":4,"timeline":2,"record":"40-100:8"}`:           own.Record,
		`{"generation":4,"timeline":1,"record":"140-200:8"}`:          own.Record,
		`{"generation":3,"timeline":2,"record":"140-200:8"}`:          own.Record,
		`{"generation":4,"timeline":2,"positions":{"n1":300}}`:        own.Record,
		`{"generation":4,"timeline":3,"positions":{"n1":80}}`:         {},
		`{"generation":4,"timeline":2,"record":"damaged"}`:            own.Record,
	} {
		marks := positionMarks{Generation: 4, Positions: map[string]uint64{}}
		marks.include(own.encode())
		if marks.include(text); marks.Record != want {
			t.Errorf("%s: got %v, want %v", text, marks.Record, want)
		}
	}
}
