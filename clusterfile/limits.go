package clusterfile

import "fmt"

// maxSize is how long a cluster file may be, in bytes. One with 10,000 resources has a quarter of that.
const maxSize = 8 << 20

// maxDepth is how deeply lists, tables and dotted keys may be nested. No key of a cluster file needs more than a few levels, and
// the time and memory for reading them grow with the square.
const maxDepth = 32

// checkLimits refuses a text that is longer or nested more deeply, before it is parsed.
func checkLimits(name, text string) error {
	if len(text) > maxSize {
		return Problems{{File: name, Message: fmt.Sprintf("is larger than %d MiB", maxSize>>20)}}
	}
	s := &scanner{text: text, line: 1}
	open, dots := 0, 0
	for s.more() {
		switch c := s.text[s.pos]; {
		case c == '#':
			s.blank()
			continue
		case c == '"' || c == '\'':
			s.quoted()
			continue
		case c == '[' || c == '{':
			open++
		case c == ']' || c == '}':
			open = max(0, open-1)
		case c == '.':
			dots++
		case c != ' ' && c != '\t' && !bare(c): // the end of a dotted key
			dots = 0
		}
		if open+dots > maxDepth {
			return Problems{{File: name, Line: s.line, Message: fmt.Sprintf("is nested more than %d levels deep",
				maxDepth)}}
		}
		s.next()
	}
	return nil
}
