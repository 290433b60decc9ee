// Package pasted takes off what mails, web pages and editors put around a text. Its lines keep their numbers.
package pasted

import (
	"html"
	"regexp"
	"strconv"
	"strings"

	"github.com/holdfast-ha/holdfast/internal/charset"
)

var (
	// quoted is how a mail marks the lines that it answers.
	quoted = regexp.MustCompile(`(?m)^[ \t]*>[ \t]?`)
	answer = regexp.MustCompile(`(?m)^[ \t]*[^> \t\r\n]`)
	// fence stands around code in Markdown, and a tilde alone where vi shows no line.
	fence = regexp.MustCompile("(?m)^(?:[ \t]*(?:```|~~~).*|~[ \t]*)$")
	// colour is how programs colour what a terminal shows.
	colour = regexp.MustCompile(`\x1b\[[\d;]*[mK]`)
	// numbered is a line with its number, as editors, "cat -n" and "grep -n" show it.
	numbered = regexp.MustCompile(`^[ \t]*(\d+)(?:[ \t:|]|$)`)
	// code begins code in a saved web page, and markup is what may stand in it.
	code   = regexp.MustCompile(`(?i)<(?:pre|code)[ >]`)
	markup = regexp.MustCompile(`(?i)</?(?:pre|code|b|i|em|strong|span|font|a|br|p|div)(?:\s[^<>]*)?/?>`)
	// escaped is XML in Markdown that a word processor has made, and frame is that of its tables.
	escaped = regexp.MustCompile(`\\<(?:\?xml|cib|cluster|configuration)\b`)
	escape  = regexp.MustCompile(`\\([[:punct:]])`)
	frame   = regexp.MustCompile(`(?m)^\+[-=+]+\+$|^\|[ \t]?|[ \t]*\|$`)
	// XML is the beginning of a document that a page shows without escaping it.
	xml = regexp.MustCompile(`<(?:cib|cluster|configuration)[\s>]`)
)

// maxQuoted is how often a text may have been quoted.
const maxQuoted = 9

// Lines returns the text with line feeds at the ends of its lines, without a terminal's colours, the marks of a mail that quotes all
// of it, the fences of Markdown, the markup of a web page, and the numbers of its lines.
func Lines(text string) string {
	text = mail(colour.ReplaceAllString(charset.Decode(text), ""))
	for range maxQuoted {
		if answer.MatchString(text) {
			break
		}
		text = quoted.ReplaceAllString(text, "")
	}
	if code.MatchString(text) {
		if text = markup.ReplaceAllString(text, ""); !xml.MatchString(text) {
			text = html.UnescapeString(text)
		}
	}
	if escaped.MatchString(text) {
		text = escape.ReplaceAllString(frame.ReplaceAllString(text, ""), "$1")
	}
	if strings.ContainsAny(text, "`~") {
		text = fence.ReplaceAllString(text, "")
	}
	return withoutNumbers(text)
}

// withoutNumbers takes the numbers off where at least three lines count on.
func withoutNumbers(text string) string {
	lines := strings.Split(text, "\n")
	number := func(i int) int {
		if i < len(lines) {
			if m := numbered.FindStringSubmatch(lines[i]); m != nil {
				n, _ := strconv.Atoi(m[1]) // a number that is too large counts on to nothing
				return n
			}
		}
		return -1
	}
	for i := 0; i < len(lines); i++ {
		first, end := number(i), i+1
		for first >= 0 && number(end) == first+end-i {
			end++
		}
		if end-i < 3 {
			continue
		}
		for ; i < end; i++ {
			lines[i] = lines[i][len(numbered.FindString(lines[i])):]
		}
		i--
	}
	return strings.Join(lines, "\n")
}
