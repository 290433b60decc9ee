// Package redact removes secrets from command lines, free text and JSON.
//
// A secret is found by its context (patterns.go), or because its value is known. A known value is searched for only
// if it cannot be mistaken for ordinary text: "(secret) on n1" in place of "root on n1" would reveal the password.
package redact

import (
	"cmp"
	"encoding/json"
	"regexp"
	"slices"
	"strings"
	"sync"
	"unicode"
	"unicode/utf8"
)

// Placeholder replaces a secret.
const Placeholder = "(secret)"

// Lengths of known values in bytes.
const (
	// minToken is the shortest value that is hidden wherever it is a token of its own.
	minToken = 4
	// minSubstring is the shortest value that is also hidden inside a longer token.
	minSubstring = 8
	// maxPlain is the longest word or number that counts as ordinary text.
	maxPlain = 11
)

// Redactor hides secrets. The zero value finds them by their context only.
type Redactor struct {
	// Mask is written instead of Placeholder.
	Mask string

	values []string
	public map[string]bool
	extra  []pattern
	// isEcho is set for the output of a program that was given the values, where a match is rarely a coincidence.
	isEcho bool
}

// AddSecrets adds known values.
func (r *Redactor) AddSecrets(values ...string) {
	for _, v := range values {
		if v = strings.Trim(v, `"'`); v != "" && v != Placeholder && !slices.Contains(r.values, v) {
			r.values = append(r.values, v)
		}
	}
}

// AddPublicNames adds names that the reader sees anyway. A known value that equals one is treated as ordinary text.
func (r *Redactor) AddPublicNames(names ...string) {
	if r.public == nil {
		r.public = map[string]bool{}
	}
	for _, name := range names {
		r.public[name] = true
	}
}

// AddNamePattern also hides the values of settings whose names contain a match.
func (r *Redactor) AddNamePattern(name *regexp.Regexp) {
	r.extra = append(r.extra,
		pattern{re: regexp.MustCompile(`(?:` + name.String() + `)[\w.-]*["']?\s*[=:]\s*` + secretValue)})
}

// isPlain reports whether a value is a short number, or a short word in ordinary capitalization.
func isPlain(v string) bool {
	consistsOf := func(text string, class func(rune) bool) bool { return strings.TrimFunc(text, class) == "" }
	first, size := utf8.DecodeRuneInString(v)
	return len(v) <= maxPlain && (consistsOf(v, unicode.IsDigit) || consistsOf(v, unicode.IsUpper) ||
		unicode.IsLetter(first) && consistsOf(v[size:], unicode.IsLower))
}

func isToken(text string, s span) bool {
	before, _ := utf8.DecodeLastRuneInString(text[:s.start])
	after, _ := utf8.DecodeRuneInString(text[s.end:])
	return !unicode.In(before, unicode.Letter, unicode.Digit) && !unicode.In(after, unicode.Letter, unicode.Digit)
}

// label matches the end of a text after which a password follows, as in "wrong password 'x'".
var label = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`(?i)(?:passw(?:or)?d|passphrase|secret|community)(?: is)?[ \t:="']+$`)
})

const maxLabel = 24

func (r *Redactor) findValue(text, v string) (spans []span) {
	isDistinct := len(v) >= minToken && !r.public[v] && (r.isEcho || !isPlain(v))
	for from := 0; ; {
		i := strings.Index(text[from:], v)
		if i < 0 {
			return spans
		}
		s := span{from + i, from + i + len(v)}
		switch from = s.end; {
		case isDistinct && len(v) >= minSubstring && !isPlain(v),
			isToken(text, s) && (isDistinct || label().MatchString(text[max(0, s.start-maxLabel):s.start])):
			spans = append(spans, s)
		}
	}
}

// Replace replaces each secret in a text with the result of a function.
func (r *Redactor) Replace(text string, replace func(secret string) string) string {
	spans := append(findByContext(text, patterns()), findByContext(text, r.extra)...)
	for _, v := range r.values {
		spans = append(spans, r.findValue(text, v)...)
	}
	return replaceSpans(text, spans, replace)
}

// Text hides the secrets in a text.
func (r *Redactor) Text(text string) string {
	if r.public[text] {
		return text
	}
	return r.Replace(text, func(string) string { return cmp.Or(r.Mask, Placeholder) })
}

// JSON hides the secrets in the string values of a document, which stays valid. Keys stay.
func (r *Redactor) JSON(raw []byte) []byte {
	out, done := make([]byte, 0, len(raw)), 0
	for start := 0; start < len(raw); start++ {
		if raw[start] != '"' {
			continue
		}
		end, hasEscape := start+1, false
		for ; end < len(raw) && raw[end] != '"'; end++ {
			if raw[end] == '\\' {
				end, hasEscape = end+1, true
			}
		}
		if end >= len(raw) {
			break
		}
		text := string(raw[start+1 : end])
		if hasEscape {
			_ = json.Unmarshal(raw[start:end+1], &text) // an invalid literal is searched as it is
		}
		if isKey := end+1 < len(raw) && raw[end+1] == ':'; !isKey {
			if hidden := r.Text(text); hidden != text {
				literal, _ := json.Marshal(hidden) // of a string
				out, done = append(append(out, raw[done:start]...), literal...), end+1
			}
		}
		start = end
	}
	return append(out, raw[done:]...)
}

// Text hides the secrets in one text, among them the given values.
func Text(text string, values []string) string {
	var r Redactor
	r.AddSecrets(values...)
	return r.Text(text)
}

// AgentOutput hides an agent's secret parameters in its output, plain words and numbers too.
func AgentOutput(text string, params map[string]string, isSecret func(name string) bool) string {
	r := Redactor{isEcho: true}
	for name, value := range params {
		if isSecret(name) {
			r.AddSecrets(value)
		} else if IsUserName(name) {
			r.AddPublicNames(value)
		}
	}
	return r.Text(text)
}

// IsMasked reports whether a value comes from a support bundle or a report, which have replaced its secret.
func IsMasked(value string) bool {
	return len(value) >= 4 && strings.Trim(value, "*") == "" || strings.Contains(value, Placeholder)
}
