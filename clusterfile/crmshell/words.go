package crmshell

import (
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/clusterfile"
	"github.com/holdfast-ha/holdfast/clusterfile/pasted"
)

// object is one object: a line with those that continue it.
type object struct {
	line  int
	verb  string
	words []string
	text  string // behind the verb, as it is in the file
	shell bool   // it is the operand of a command in a script
	shown int    // how often a session has shown the configuration before it
}

// id names the object in messages.
func (o *object) id() string {
	if len(o.words) == 0 || strings.Contains(o.words[0], "=") {
		return ""
	}
	return strings.TrimSuffix(o.words[0], ":")
}

// maxWords bounds an object. The largest that people have list some hundred resources.
const maxWords = 100_000

// continues reports whether a line belongs to the object before it, although no backslash says so: no object begins with such a word.
// Backslashes and the lines behind them get lost where people publish or edit these texts.
func continues(line string) bool {
	word, _, _ := strings.Cut(strings.ReplaceAll(line, "\t", " "), " ")
	return sets[word] != "" || word == "op" || word == "operations" || word == "rule" || strings.Contains(word, "=")
}

// split finds the objects of a text. A backslash at the end of a line continues it, and # begins a comment where an object could
// begin.
func split(name, text string) ([]*object, error) {
	text = pasted.Lines(text)
	var list []*object
	var open *object
	var joined strings.Builder
	finish := func() error {
		if open == nil {
			return nil
		}
		words, err := fields(joined.String())
		if v := variable(joined.String()); err == "" && open.shell && v != "" {
			err = v + " is a script variable; replace it with its value"
		}
		if err == "" && open.shell {
			words, err = command(words)
		}
		if err != "" {
			return clusterfile.Problems{{File: name, Line: open.line, Message: err}}
		}
		if len(words) > 0 {
			open.verb, open.words = strings.ToLower(words[0]), words[1:]
			_, open.text, _ = strings.Cut(strings.TrimSpace(joined.String()), " ")
			list = append(list, open)
		}
		open = nil
		joined.Reset()
		return nil
	}
	number, shown := 0, 0
	for line := range strings.Lines(text) {
		number++
		line = strings.TrimSpace(plain(line))
		if open != nil {
			line = strings.TrimPrefix(line, "> ") // crmsh asks for the rest of an object with it
		} else {
			var shell bool
			line, shell = typed(line)
			word, _, _ := strings.Cut(line, " ")
			if word == "show" {
				shown++
			}
			if line == "" || slices.Contains(idle, word) {
				continue
			}
			if last := len(list) - 1; last >= 0 && !list[last].shell && continues(line) {
				open, list = list[last], list[:last]
				joined.WriteString(open.verb + " " + open.text + " ")
			} else {
				open = &object{line: number, shell: shell, shown: shown}
			}
		}
		line = strings.TrimSpace(withoutRemark(line)) // a prompt may have a # too
		rest := strings.TrimRight(line, `\`)
		joined.WriteString(rest + " ")
		if rest != line {
			continue
		}
		if err := finish(); err != nil {
			return nil, err
		}
	}
	return list, finish()
}

// fields splits a line as a shell does: quotes of either kind keep blanks together, also in the middle of a word.
func fields(line string) (words []string, problem string) {
	var word strings.Builder
	quote, inside := byte(0), false
	for i := 0; i < len(line); i++ {
		c := line[i]
		switch {
		case quote != 0 && c == quote:
			quote = 0
		case quote == '"' && c == '\\' && i+1 < len(line) && (line[i+1] == '"' || line[i+1] == '\\'):
			i++
			word.WriteByte(line[i])
		case quote == 0 && c == '\\' && i+1 < len(line):
			i, inside = i+1, true
			word.WriteByte(line[i])
		case quote != 0:
			word.WriteByte(c)
		case c == '"' || c == '\'':
			quote, inside = c, true
		case c == ' ' || c == '\t':
			if inside {
				words = append(words, word.String())
			}
			word.Reset()
			inside = false
		default:
			inside = true
			word.WriteByte(c)
		}
		if len(words) > maxWords {
			return nil, "the object has more than 100000 words"
		}
	}
	if quote != 0 {
		return nil, "unclosed quote; if the line was wrapped inside it, join it with the next line"
	}
	if inside {
		words = append(words, word.String())
	}
	return words, ""
}

// part is a keyword of an object, such as params or op, with the words behind it.
type part struct {
	keyword string
	words   []string
}

// parts separates the operands of an object from its parts.
func (o *object) parts(keywords ...string) (operands []string, list []part) {
	for _, w := range o.words {
		known := false
		for _, k := range keywords {
			known = known || strings.EqualFold(w, k)
		}
		switch {
		case known && len(operands) > 0:
			list = append(list, part{keyword: strings.ToLower(w)})
		case len(list) > 0:
			last := &list[len(list)-1]
			last.words = append(last.words, w)
		default:
			operands = append(operands, w)
		}
	}
	return operands, list
}

// named takes the words NAME=VALUE with one of these names out of a list.
func named(words []string, names ...string) (rest []string, values map[string]string) {
	values = map[string]string{}
	for _, w := range words {
		key, value, ok := strings.Cut(w, "=")
		key = strings.TrimPrefix(key, "$")
		found := false
		for _, n := range names {
			found = found || ok && key == n
		}
		if found {
			values[key] = value
			continue
		}
		rest = append(rest, w)
	}
	return rest, values
}
