// Package envfile reads environment files such as /etc/default/pacemaker, whose variables the agents get.
package envfile

import (
	"errors"
	"fmt"
	"regexp"
	"strings"

	"github.com/holdfast-ha/holdfast/internal/charset"
)

// Variable is one assignment.
type Variable struct {
	Name, Value string
	Line        int
	// Exported marks a line that begins with "export". A shell applies such a line, and systemd ignores it.
	Exported bool
}

var (
	assignment = regexp.MustCompile(`^(export[ \t]+)?([A-Za-z_]\w*)[ \t]*=[ \t]*`)
	bareExport = regexp.MustCompile(`^export([ \t]+[A-Za-z_]\w*)+[ \t]*$`)
	reference  = regexp.MustCompile(`^\$(?:([A-Za-z_]\w*)|\{([A-Za-z_]\w*)\})`)
)

// Parse returns the assignments of a file, and an error for each line that it skips. The errors contain no values,
// which may be passwords.
//
// A plain value means what it means to systemd, so $ and # are literal. After "export" it means what it means to a
// shell: $NAME is an earlier variable of the file, or comes from getenv. PATH is always expanded.
func Parse(path, text string, getenv func(string) string) (variables []Variable, problems []error) {
	text = strings.ReplaceAll(charset.Decode(text), "\r\n", "\n")
	assigned := map[string]string{}
	lookUp := func(name string) string {
		if value, ok := assigned[name]; ok {
			return value
		}
		return getenv(name)
	}
	for number := 1; text != ""; {
		text = strings.TrimLeft(text, " \t")
		line, rest, _ := strings.Cut(text, "\n")
		switch m := assignment.FindStringSubmatch(line); {
		case line == "" || line[0] == '#' || line[0] == ';' || bareExport.MatchString(line):
		case m == nil:
			problems = append(problems, fmt.Errorf("%s:%d: invalid line: use NAME=VALUE", path, number))
		default:
			v := Variable{Name: m[2], Line: number, Exported: m[1] != ""}
			s := scanner{text: text[len(m[0]):], shell: v.Exported}
			if v.Exported || v.Name == "PATH" {
				s.lookUp = lookUp
			}
			var err error
			if v.Value, err = s.scanValue(); err != nil {
				problems = append(problems, fmt.Errorf("%s:%d: invalid value of %s: %w", path, number, v.Name, err))
				break
			}
			variables, assigned[v.Name], rest = append(variables, v), v.Value, s.text
		}
		number += strings.Count(text[:len(text)-len(rest)], "\n")
		text = rest
	}
	return variables, problems
}

// scanner reads one value. Quotes and a backslash continue it on the next line.
type scanner struct {
	text   string // the unread input
	shell  bool
	lookUp func(string) string // nil leaves $NAME as it is
	value  []byte
}

// scanValue consumes the value and the end of its line.
func (s *scanner) scanValue() (string, error) {
	length := 0      // of the value without trailing blanks
	literal := false // systemd gives quotes no meaning once unquoted text has begun
	for s.text != "" && s.text[0] != '\n' {
		switch c := s.text[0]; {
		case c == ' ' || c == '\t':
			s.take()
			continue
		case !literal && c == '#' && length < len(s.value):
			s.text = s.text[strings.IndexByte(s.text+"\n", '\n'):]
			continue
		case s.shell && c == ';':
			s.text = s.text[1:] // as in "export A=1; export B=2"
			return string(s.value[:length]), nil
		case s.shell && length < len(s.value):
			return "", errors.New("quote a value with blanks, and write one variable on a line")
		case !literal && (c == '"' || c == '\''):
			if err := s.scanQuoted(c); err != nil {
				return "", err
			}
		case c == '\\':
			s.unescape()
		default:
			if err := s.expandOrTake(); err != nil {
				return "", err
			}
			literal = !s.shell
		}
		length = len(s.value)
	}
	s.text = strings.TrimPrefix(s.text, "\n")
	return string(s.value[:length]), nil
}

func (s *scanner) scanQuoted(quote byte) error {
	for s.text = s.text[1:]; s.text != ""; {
		switch c := s.text[0]; {
		case c == quote:
			s.text = s.text[1:]
			return nil
		case quote == '\'':
			s.take()
		case c == '\\' && len(s.text) > 1 && strings.IndexByte("\"\\$`\n", s.text[1]) >= 0:
			s.unescape()
		default:
			if err := s.expandOrTake(); err != nil {
				return err
			}
		}
	}
	return errors.New("the closing quote is missing")
}

func (s *scanner) take() { s.value, s.text = append(s.value, s.text[0]), s.text[1:] }

// unescape consumes a backslash and the next character. An escaped newline joins two lines.
func (s *scanner) unescape() {
	var joined bool
	if s.text, joined = strings.CutPrefix(s.text[1:], "\n"); !joined && s.text != "" {
		s.take()
	}
}

func (s *scanner) expandOrTake() error {
	if s.text[0] == 0 {
		return errors.New("it contains a NUL byte")
	}
	if s.lookUp != nil && (s.text[0] == '$' || s.text[0] == '`') {
		if m := reference.FindStringSubmatch(s.text); m != nil {
			s.value, s.text = append(s.value, s.lookUp(m[1]+m[2])...), s.text[len(m[0]):]
			return nil
		}
		if s.text[0] == '`' || strings.HasPrefix(s.text, "$(") || strings.HasPrefix(s.text, "${") {
			return errors.New("only $NAME and ${NAME} are expanded: write the value itself")
		}
	}
	s.take()
	return nil
}
