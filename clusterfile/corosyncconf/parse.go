// Package corosyncconf reads Corosync's configuration file and writes it as the sections of a cluster file.
//
// Convert reports, with its line, what happens to every option of corosync.conf(5): it keeps its name, it becomes another
// setting, or it has no meaning here.
package corosyncconf

import (
	"fmt"
	"regexp"
	"strings"

	"github.com/holdfast-ha/holdfast/clusterfile"
	"github.com/holdfast-ha/holdfast/clusterfile/pasted"
	"github.com/holdfast-ha/holdfast/internal/charset"
)

// Section is a section of the file. The file itself is one too.
type Section struct {
	Name     string // as totem or interface; "" for the file
	Path     string // as totem.interface
	Line     int
	Sections []*Section
	Keys     []*Key
}

// Key is a line with a value.
type Key struct {
	Name, Value string
	Line        int
}

// Limits for the file. Some are Corosync's. The two others are far above what a cluster needs: Corosync allows 384 nodes,
// and no section is nested more deeply than four levels.
const (
	maxLine  = 510
	maxKey   = 255
	maxDepth = 16
	maxLines = 10000
)

// Parse reads the text. name is the file name for errors. Like Corosync, it stops at the first error.
func Parse(name, text string) (*Section, error) { return parse(name, text, false) }

// parse is Parse. With published, the text may come from a page or a mail: what stands around the sections is ignored.
func parse(name, text string, published bool) (*Section, error) {
	p := &parser{name: name, root: &Section{}, published: published}
	p.open = []*Section{p.root}
	text = charset.Decode(text)
	if published {
		text = pasted.Lines(text)
	}
	text = braceBelow.ReplaceAllString(text, "$1 {\n")
	lines := strings.Split(strings.ReplaceAll(text, "\u00a0", " "), "\n") // web pages have blanks that do not break
	if last := len(lines) - 1; lines[last] == "" {
		lines = lines[:last]
	}
	for i, line := range lines {
		if p.line = i + 1; p.line > maxLines {
			return nil, p.fail("The file has more than %d lines", maxLines)
		}
		parts := []string{line}
		if published {
			parts = apart(line)
		}
		for _, part := range parts {
			if err := p.read(part); err != nil {
				return nil, err
			}
		}
	}
	if len(p.open) > 1 {
		top := p.open[len(p.open)-1]
		return nil, p.fail("Missing closing brace of the section %s in line %d", top.Path, top.Line)
	}
	return p.root, nil
}

type parser struct {
	name      string
	line      int
	root      *Section
	open      []*Section // the innermost is last
	published bool
}

var (
	// membership matches where a section begins without which no text is a corosync.conf.
	membership = regexp.MustCompile(`(?:^|\W)(?:totem|nodelist)\s*\{`)
	// variable matches what a script fills in when it writes the file.
	variable = regexp.MustCompile(`\$(?:\{\w+[^}]*\}|[A-Za-z_]\w*)`)
	// inOneLine matches a section that somebody has written into one line, and pair an option in it.
	inOneLine = regexp.MustCompile(`^\s*(\w+)\s*\{((?:\s*\w+:\s*[^\s{}]+)+)\s*\}\s*$`)
	entry     = regexp.MustCompile(`\w+:\s*\S+`)
	// section and setting match what may stand outside of sections in a corosync.conf. A page has other lines there.
	section = regexp.MustCompile(`^\w+\s*\{`)
	setting = regexp.MustCompile(`^[a-z][\w.]*\s*:\s*\S+$`)
	// braceBelow matches the name of a section whose brace is on the next line, which Corosync 1 and 2 did not refuse.
	braceBelow = regexp.MustCompile(`(?m)^([ \t]*\w+)[ \t\r]*\n[ \t]*\{[ \t\r]*$`)
	// blank matches what a page leaves to its reader, such as <ADDRESS>.
	blank = regexp.MustCompile(`:\s*(<[^<>]+>)`)
	// omission matches what stands for lines that were not published.
	omission = regexp.MustCompile(`^\[?(?:\.{3,}|\x{2026})\]?$`)
)

// apart returns the lines that a section would have, if it is in one line.
func apart(line string) []string {
	m := inOneLine.FindStringSubmatch(line)
	if m == nil {
		return []string{line}
	}
	return append(append([]string{m[1] + " {"}, entry.FindAllString(m[2], -1)...), "}")
}

// incomplete finds what the file itself does not say.
func (p *parser) incomplete(line string) error {
	if omission.MatchString(line) {
		return p.fail("Part of the file is omitted here; import the whole file")
	}
	if m := blank.FindStringSubmatch(line); m != nil && len(p.open) > 1 {
		return p.fail("%s is a placeholder; replace it with the value", m[1])
	}
	if v := variable.FindString(line); v != "" && len(p.open) > 1 && !strings.HasPrefix(line, "exec_") {
		return p.fail("%s is a script variable; replace it with its value", v)
	}
	return nil
}

func (p *parser) fail(format string, args ...any) error {
	return clusterfile.Problem{File: p.name, Line: p.line, Message: fmt.Sprintf(format, args...)}
}

// blanks are the characters that Corosync trims.
const blanks = " \t\n\r\v\f\xa0"

func trim(text string) string {
	for text != "" && strings.IndexByte(blanks, text[0]) >= 0 {
		text = text[1:]
	}
	for text != "" && strings.IndexByte(blanks, text[len(text)-1]) >= 0 {
		text = text[:len(text)-1]
	}
	return text
}

func (p *parser) read(line string) error {
	if len(line) > maxLine {
		return p.fail("Line too long: it has %d characters, the limit is %d", len(line), maxLine)
	}
	line = trim(line)
	if line == "" || line[0] == '#' {
		return nil
	}
	if p.published {
		if err := p.incomplete(line); err != nil {
			return err
		}
		if len(p.open) == 1 && !section.MatchString(line) && !setting.MatchString(line) {
			return nil
		}
	}
	top := p.open[len(p.open)-1]
	if before, after, ok := strings.Cut(line, "{"); ok {
		return p.begin(top, trim(before), trim(after))
	}
	if key, value, ok := strings.Cut(line, ":"); ok {
		key, value = trim(key), trim(value)
		switch {
		case key == "":
			return p.fail("Key name can't be empty")
		case len(top.Path)+1+len(key) > maxKey:
			return p.fail("The key name %s is longer than %d characters", key, maxKey)
		}
		top.Keys = append(top.Keys, &Key{Name: key, Value: value, Line: p.line})
		return nil
	}
	if before, after, ok := strings.Cut(line, "}"); ok {
		switch {
		case trim(before) != "" || trim(after) != "":
			return p.fail("Extra characters before or after closing bracket '}'")
		case len(p.open) == 1:
			return p.fail("Unexpected closing brace")
		}
		p.open = p.open[:len(p.open)-1]
		return nil
	}
	return p.fail("Line is not opening or closing section or key value")
}

func (p *parser) begin(top *Section, name, after string) error {
	switch {
	case name == "":
		return p.fail("Missing section name before opening bracket '{'")
	case after != "":
		return p.fail("Extra characters after opening bracket '{'")
	case len(p.open) > maxDepth: // the root is open too
		return p.fail("Sections are nested more than %d levels deep", maxDepth)
	}
	s := &Section{Name: name, Path: strings.TrimPrefix(top.Path+"."+name, "."), Line: p.line}
	if len(s.Path) > maxKey {
		return p.fail("The section name %s is longer than %d characters", name, maxKey)
	}
	top.Sections = append(top.Sections, s)
	p.open = append(p.open, s)
	return nil
}
