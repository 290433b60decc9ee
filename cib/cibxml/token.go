package cibxml

import "strings"

// Classes of bytes.
const (
	nameStart  = 1 << iota // may begin a name; all letters beyond ASCII may
	namePart               // may continue a name
	plainValue             // stands for itself in an attribute's value, whatever its quotes
	verbatim               // is written without an escape in every style
)

var classes = func() (table [256]uint8) {
	for c := range table {
		switch {
		case c >= 'a' && c <= 'z', c >= 'A' && c <= 'Z', c == '_', c == ':', c >= 0x80:
			table[c] = nameStart | namePart
		case c >= '0' && c <= '9', c == '-', c == '.':
			table[c] = namePart
		}
		if c >= 0x20 && c != '"' && c != '\'' && c != '<' && c != '&' {
			table[c] |= plainValue
			if c < 0x80 && c != '>' {
				table[c] |= verbatim
			}
		}
	}
	return table
}()

// span returns the length of the longest prefix whose bytes are of a class.
func span(s string, class uint8) int {
	for i := range len(s) {
		if classes[s[i]]&class == 0 {
			return i
		}
	}
	return len(s)
}

// space skips white space and reports whether there was any.
func (p *parser) space() bool {
	src, start := p.src, p.pos
	end := start
	for end < len(src) && (src[end] == ' ' || src[end] == '\n' || src[end] == '\t' || src[end] == '\r') {
		end++
	}
	p.pos = end
	return end > start
}

// name reads an XML name, "" when there is none.
func (p *parser) name() string {
	rest := p.src[p.pos:]
	if rest == "" || classes[rest[0]]&nameStart == 0 {
		return ""
	}
	raw := rest[:span(rest, namePart)]
	p.pos += len(raw)
	cached := &p.recent[(len(raw)*31+int(raw[0])*7+int(raw[len(raw)-1]))%len(p.recent)]
	if *cached == raw {
		return *cached
	}
	name, known := p.names[raw]
	if !known {
		name = strings.Clone(raw)
		p.names[name] = name
	}
	*cached = name
	return name
}

// value reads the quoted value of an attribute, and returns it with its length in the source.
func (p *parser) value(e *Element, name string) (value string, length int, err error) {
	quote, rest := p.src[p.pos], p.src[p.pos+1:]
	if end := span(rest, plainValue); end < len(rest) && rest[end] == quote {
		return rest[:end], end + 2, nil
	}
	end := strings.IndexByte(rest, quote)
	if end < 0 {
		return "", 0, p.errorf("value of attribute %s of <%s> is not closed", name, e.Name)
	}
	if strings.IndexByte(rest[:end], '<') >= 0 {
		return "", 0, p.errorf("value of attribute %s of <%s> contains \"<\"", name, e.Name)
	}
	value, err = p.unescape(rest[:end], true)
	return value, end + 2, err
}
