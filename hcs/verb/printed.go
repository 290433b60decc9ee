package verb

import (
	"strings"
	"unicode/utf8"
)

// Signs that web pages and documents put in the place of those that the shell knows.
const (
	printedDashes = "‐‑‒–—―−"
	printedQuotes = "“”„‟‘’‚‛"
)

// Printed says which word of a command line that failed was copied from a printed text, and what to type instead; "" when there is none.
// Of NAME=VALUE it tells only the name: the value may be a password.
func Printed(args []string) string {
	for _, w := range args {
		name, pair, first, last := ends(w)
		switch {
		case strings.ContainsRune(printedQuotes, first) || strings.ContainsRune(printedQuotes, last):
			return name + " contains typographic quotes; the shell recognizes only \" and '"
		case pair && strings.ContainsRune(printedDashes, first):
			return name + " contains a typographic dash; type: " + name + "=-..."
		case !pair && strings.ContainsAny(w, printedDashes):
			return name + " contains a typographic dash; type: " + typed(w)
		}
	}
	return ""
}

// typed is a word as a keyboard writes it. Texts make one long dash of the two before an option.
func typed(word string) string {
	plain := strings.Map(func(r rune) rune {
		if strings.ContainsRune(printedDashes, r) {
			return '-'
		}
		return r
	}, word)
	if rest := strings.TrimLeft(plain, "-"); rest != plain && len(rest) > 1 && Shield([]string{"-" + rest})[0] == "-"+rest {
		return "--" + rest
	}
	return plain
}

// Wrapped is the name of what has got a value in quotes of a printed text, "" when there is none: the shell leaves them there.
func Wrapped(args []string) string {
	for _, w := range args {
		if name, _, first, last := ends(w); strings.ContainsRune(printedQuotes, first) && strings.ContainsRune(printedQuotes, last) {
			return name
		}
	}
	return ""
}

// ends are the first and the last sign of a value with its name; a word that is no pair is both.
func ends(word string) (name string, pair bool, first, last rune) {
	name, value, pair := strings.Cut(word, "=")
	if !pair {
		value = word
	}
	first, _ = utf8.DecodeRuneInString(value)
	last, _ = utf8.DecodeLastRuneInString(value)
	return name, pair, first, last
}
