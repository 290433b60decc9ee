package render

import (
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/holdfast-ha/holdfast/hcs/session"
)

func TestTable_WrapsInsteadOfCuttingOffColumns(t *testing.T) {
	const id = "20261121-202820-n2-3"
	var out strings.Builder
	table := NewTable(&session.Session{Terminal: true, Width: 80, NoColor: true}, "what", "why", "id")
	table.Text(strings.Repeat("a long story ", 12), strings.Repeat("reasons ", 9), id)
	table.Write(&out)
	for line := range strings.SplitSeq(out.String(), "\n") {
		if utf8.RuneCountInString(line) > 80 {
			t.Errorf("too wide: %s", line)
		}
	}
	if !strings.Contains(out.String(), id) || strings.Count(out.String(), "reasons") != 9 {
		t.Errorf("something is missing:\n%s", &out)
	}
}
