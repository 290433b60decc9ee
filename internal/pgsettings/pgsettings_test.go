package pgsettings

import (
	"maps"
	"strings"
	"testing"
)

func TestParse_ReadsWhatStringWrites(t *testing.T) {
	want := Settings{"archive_command": `test ! -f '/a b/%f' && cp %p "\x"=`, "work_mem": "8MB", "a.b": "", "c": "'"}
	for _, line := range []string{want.String(),
		strings.Replace(want.String(), "work_mem='8MB'", " Work_Mem=8MB ", 1)} {
		if got, err := Parse(line); err != nil || !maps.Equal(got, want) {
			t.Errorf("%s: got %v, %v", line, got, err)
		}
	}
}

func TestParse_NamesTheMistake(t *testing.T) {
	for line, want := range map[string]string{
		"work_mem":                  "use NAME=VALUE",
		"work_mem='8MB":             "work_mem: the closing quote is missing",
		"work mem=1":                `invalid setting name "work mem"`,
		"a.b.c=1":                   "invalid setting name",
		"=1":                        "invalid setting name",
		"a=1 A=2":                   "a is given twice",
		"a='x\ny'":                  "control character",
		"Primary_Conninfo=x":        "the agent sets it",
		"recovery_target_time=noon": "replays all WAL",
		"include=/etc/passwd":       "directive",
	} {
		if _, err := Parse(line); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want %q", line, err, want)
		}
	}
}
