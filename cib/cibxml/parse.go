package cibxml

import (
	"fmt"
	"strings"
	"unicode/utf8"

	"github.com/holdfast-ha/holdfast/internal/charset"
)

// Limits of a document. They bound what a hostile or broken input can cost; a real CIB is far below them.
const (
	// MaxDepth is the deepest nesting that is accepted (libxml2's own limit is 256).
	MaxDepth = 256
	// MaxSize is the largest document in bytes that Parse accepts.
	MaxSize = 256 << 20
	// MaxAttrs is how many attributes an element may have.
	MaxAttrs = 10000
)

// SyntaxError tells where a document is not well-formed.
type SyntaxError struct {
	Line int // from 1
	Col  int // in bytes, from 1
	Msg  string
}

func (e *SyntaxError) Error() string {
	return fmt.Sprintf("line %d, column %d: %s", e.Line, e.Col, e.Msg)
}

// Parse reads one document and drops text, as the CIB does. Comments and CDATA stay. The document may be UTF-8, UTF-16, or in an
// encoding of one byte per letter that its first line names.
func Parse(src string) (*Element, error) { return parse(src, false) }

// ParseText reads one document and keeps text that is more than white space, as agent metadata needs it.
func ParseText(src string) (*Element, error) { return parse(src, true) }

// parser reads well-formed XML 1.0 without DTDs. It is written by hand because encoding/xml needs 16-24 ms
// for a CIB of 500 KB and this needs about 2 ms; the scheduler's start-up time is mostly this.
type parser struct {
	src      string
	pos      int
	keepText bool
	names    map[string]string // one copy of each name, so that the source of an edit can be freed
	recent   [128]string       // a cache of names, which is cheaper than the map
	many     map[string]bool   // the attributes of an element that has more than a few
	attrs    []Attr            // room for those of the tag that is read
	stack    []*Element
	root     *Element

	lines       map[*Element]int // nil when nobody wants them
	line, until int              // line is that of the byte until
}

func parse(src string, keepText bool) (*Element, error) {
	return (&parser{src: src, keepText: keepText}).document(src)
}

func (p *parser) document(src string) (*Element, error) {
	p.names = make(map[string]string, 64)
	if len(src) > MaxSize {
		return nil, p.errorf("document of %d bytes is larger than %d", len(src), MaxSize)
	}
	text, err := decode(src)
	if err != nil {
		return nil, p.errorf("%v", err)
	}
	p.src = text
	if !utf8.ValidString(p.src) {
		p.pos = invalidAt(p.src)
		return nil, p.errorf(`input is not UTF-8; name its encoding in the first line, as <?xml version="1.0" encoding="ISO-8859-1"?>`)
	}
	for p.pos < len(p.src) {
		if err := p.next(); err != nil {
			return nil, err
		}
	}
	if len(p.stack) > 0 {
		return nil, p.errorf("element <%s> is not closed", p.stack[len(p.stack)-1].Name)
	}
	if p.root == nil {
		return nil, p.errorf("document has no element")
	}
	return p.root, nil
}

// decode returns a document as UTF-8. What a byte-order mark says counts more than what the text says.
func decode(src string) (string, error) {
	if text := charset.Decode(src); len(text) != len(src) {
		return text, nil
	}
	return charset.From(declared(src), src)
}

// declared is the encoding that the first line of a document names, "" when it names none.
func declared(src string) string {
	if !strings.HasPrefix(src, "<?xml") {
		return ""
	}
	line, _, _ := strings.Cut(src, "?>")
	_, value, ok := strings.Cut(line, "encoding")
	value = strings.TrimLeft(value, " \t\r\n=")
	if !ok || value == "" {
		return ""
	}
	name, _, _ := strings.Cut(value[1:], value[:1]) // between quotes of either kind
	return name
}

func invalidAt(s string) int {
	for i, r := range s {
		if r == utf8.RuneError {
			if _, n := utf8.DecodeRuneInString(s[i:]); n == 1 {
				return i
			}
		}
	}
	return len(s)
}

func (p *parser) errorf(format string, args ...any) error {
	at := min(p.pos, len(p.src))
	line := 1 + strings.Count(p.src[:at], "\n")
	return &SyntaxError{Line: line, Col: at - strings.LastIndexByte(p.src[:at], '\n'), Msg: fmt.Sprintf(format, args...)}
}

// next consumes one piece of markup or text.
func (p *parser) next() error {
	rest := p.src[p.pos:]
	if rest[0] != '<' {
		return p.text(rest)
	}
	switch {
	case strings.HasPrefix(rest, "<!--"):
		return p.comment(rest)
	case strings.HasPrefix(rest, "<![CDATA["):
		return p.cdata(rest)
	case strings.HasPrefix(rest, "<?"):
		end := strings.Index(rest, "?>")
		if end < 0 {
			return p.errorf("processing instruction is not closed")
		}
		p.pos += end + 2
		return nil
	case strings.HasPrefix(rest, "<!"):
		return p.doctype(rest)
	case strings.HasPrefix(rest, "</"):
		return p.endTag()
	default:
		return p.startTag()
	}
}

func (p *parser) text(rest string) error {
	start := p.pos
	if p.space(); p.pos == len(p.src) || p.src[p.pos] == '<' { // indentation
		return nil
	}
	p.pos = start
	end := strings.IndexByte(rest, '<')
	if end < 0 {
		end = len(rest)
	}
	raw := rest[:end]
	if len(p.stack) == 0 {
		return p.errorf("text outside of the document's element")
	}
	value, err := p.unescape(raw, false)
	if err != nil {
		return err
	}
	if p.keepText {
		p.add(&Element{Kind: Text, Text: value})
	}
	p.pos += end
	return nil
}

func (p *parser) comment(rest string) error {
	end := strings.Index(rest[4:], "--")
	if end < 0 || !strings.HasPrefix(rest[4+end:], "-->") {
		return p.errorf("comment is not closed, or has \"--\" inside")
	}
	if len(p.stack) > 0 {
		p.add(&Element{Kind: Comment, Text: rest[4 : 4+end]})
	}
	p.pos += 4 + end + 3
	return nil
}

func (p *parser) cdata(rest string) error {
	end := strings.Index(rest, "]]>")
	if end < 0 {
		return p.errorf("CDATA section is not closed")
	}
	if len(p.stack) == 0 {
		return p.errorf("CDATA outside of the document's element")
	}
	p.add(&Element{Kind: CData, Text: rest[len("<![CDATA["):end]})
	p.pos += end + 3
	return nil
}

// doctype skips <!DOCTYPE ...>. A DTD with declarations of its own is refused: entities are how XML bombs work.
func (p *parser) doctype(rest string) error {
	end := strings.IndexByte(rest, '>')
	if end < 0 || !strings.HasPrefix(rest, "<!DOCTYPE") || p.root != nil || strings.IndexByte(rest[:end], '[') >= 0 {
		return p.errorf("markup declaration is not supported")
	}
	p.pos += end + 1
	return nil
}

func (p *parser) endTag() error {
	p.pos += 2
	name := p.name()
	if len(p.stack) == 0 {
		return p.errorf("closing tag </%s> without an opening one", name)
	}
	top := p.stack[len(p.stack)-1]
	if top.Name != name {
		return p.errorf("<%s> is closed by </%s>", top.Name, name)
	}
	p.space()
	if p.pos >= len(p.src) || p.src[p.pos] != '>' {
		return p.errorf("closing tag </%s> is not complete", name)
	}
	p.pos++
	p.stack = p.stack[:len(p.stack)-1]
	return nil
}

func (p *parser) startTag() error {
	if p.root != nil && len(p.stack) == 0 {
		return p.errorf("more than one element at the top of the document")
	}
	p.pos++
	name := p.name()
	if name == "" {
		return p.errorf("expected a name after \"<\"")
	}
	e := &Element{Name: name, Attrs: p.attrs[:0]}
	p.note(e)
	for {
		gap := p.space()
		if p.pos >= len(p.src) {
			return p.errorf("tag <%s> is not closed", name)
		}
		switch p.src[p.pos] {
		case '>':
			p.pos++
			p.add(p.complete(e))
			if len(p.stack) >= MaxDepth {
				return p.errorf("elements are nested deeper than %d", MaxDepth)
			}
			p.stack = append(p.stack, e)
			return nil
		case '/':
			if !strings.HasPrefix(p.src[p.pos:], "/>") {
				return p.errorf("expected \"/>\" in <%s>", name)
			}
			p.pos += 2
			p.add(p.complete(e))
			return nil
		}
		if !gap {
			return p.errorf("expected white space before an attribute of <%s>", name)
		}
		if err := p.attribute(e); err != nil {
			return err
		}
	}
}

// complete gives an element attributes of its own, with no room for more.
func (p *parser) complete(e *Element) *Element {
	p.attrs, e.Attrs = e.Attrs, append([]Attr(nil), e.Attrs...)
	return e
}

func (p *parser) attribute(e *Element) error {
	name := p.name()
	if name == "" {
		return p.errorf("expected an attribute name in <%s>", e.Name)
	}
	p.space()
	if p.pos >= len(p.src) || p.src[p.pos] != '=' {
		return p.errorf("attribute %s of <%s> has no value", name, e.Name)
	}
	p.pos++
	p.space()
	if p.pos >= len(p.src) || (p.src[p.pos] != '"' && p.src[p.pos] != '\'') {
		return p.errorf("value of attribute %s of <%s> is not quoted", name, e.Name)
	}
	value, length, err := p.value(e, name)
	if err != nil {
		return err
	}
	switch {
	case p.twice(e, name):
		return p.errorf("attribute %s of <%s> is given twice", name, e.Name)
	case len(e.Attrs) >= MaxAttrs:
		return p.errorf("<%s> has more than %d attributes", e.Name, MaxAttrs)
	}
	e.Attrs = append(e.Attrs, Attr{name, value})
	p.pos += length
	return nil
}

// few is how many attributes are searched one by one.
const few = 32

// twice reports whether an element has an attribute of that name already.
func (p *parser) twice(e *Element, name string) bool {
	if len(e.Attrs) < few {
		_, dup := e.Lookup(name)
		return dup
	}
	if len(e.Attrs) == few {
		p.many = make(map[string]bool, 2*few)
		for _, a := range e.Attrs {
			p.many[a.Name] = true
		}
	}
	dup := p.many[name]
	p.many[name] = true
	return dup
}

func (p *parser) add(e *Element) {
	if len(p.stack) == 0 {
		p.root = e
		return
	}
	top := p.stack[len(p.stack)-1]
	top.Children = append(top.Children, e)
}
