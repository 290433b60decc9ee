package cibxml

import (
	"strings"
	"testing"
	"unicode/utf8"
)

// readBack writes a value as an attribute and returns what the parser makes of it.
func readBack(t *testing.T, value string) string {
	t.Helper()
	written := New("op", "exit-reason", value).Compact()
	e, err := Parse(written)
	if err != nil {
		t.Fatalf("%q is written as %q, which is refused: %v", value, written, err)
	}
	return e.Get("exit-reason")
}

// A colour code in an exit reason made the DC drop the result, and fence the node when the operation timed out.
func TestWrite_EscapesWhatXMLCannotRepresent(t *testing.T) {
	for value, want := range map[string]string{
		"\x1b[31mport 80 is in use\x1b[0m": `\033[31mport 80 is in use\033[0m`,
		"größe\x00\a":                      `größe\000\007`,
		"cut in the middle of \xc3":        `cut in the middle of \303`,
		"\uffff":                           `\357\277\277`,
		"\ufffd\t\r\n<日本>":                 "\ufffd\t\r\n<日本>",
	} {
		if got := readBack(t, value); got != want {
			t.Errorf("%q is read back as %q, want %q", value, got, want)
		}
	}
}

func FuzzWrite(f *testing.F) {
	for c := range 256 {
		f.Add(string([]byte{'a', byte(c), 'z'}))
	}
	f.Fuzz(func(t *testing.T, value string) {
		got := readBack(t, value)
		invalid := func(r rune) bool { return !validChar(r) }
		if utf8.ValidString(value) && !strings.ContainsFunc(value, invalid) && got != value {
			t.Errorf("%q is read back as %q", value, got)
		}
	})
}
