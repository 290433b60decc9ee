package redact

import (
	"regexp"
	"slices"
	"strings"
	"sync"
)

var secretName = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`(?i)passw|secret|token|community|credential|private|(^|[_-])(pass|key|apikey)($|[_-])`)
})

// IsSecretName guesses from the name of a setting whether its value is secret.
func IsSecretName(name string) bool { return secretName().MatchString(name) }

// IsUserName reports whether a setting names an account.
func IsUserName(name string) bool {
	return name == "login" || strings.HasSuffix(name, "user") || strings.HasSuffix(name, "username")
}

const (
	// secretSetting is narrower than secretName, because logs use "key" and "private" for other things.
	secretSetting = `(?:(?:passw|passphrase|secret|token|community|credential|(?:api|access|private|auth)[_-]?key)` +
		`[\w.-]*|(?:\b|_)pass|_pwd)`
	// secretOption is followed by its value, unlike --password-file.
	secretOption = `(?:^|[\s"'=])--?(?:[\w-]*-)?(?:(?:require|store|key)?pass|passw(?:or)?d|passphrase|secret|token|` +
		`community|(?:api|access|secret)-?key)[ \t]+`
	// secretValue may be in quotes, which are escaped inside a string of TOML or JSON.
	secretValue = `(?P<secret>"[^"]*"|'[^']*'|\\"(?:[^"\\]|\\[^"])*\\"|(?:[^\s"';&\\]|\\[^"\s])+)`
	// otherArguments are those between a program and its option, in the same command.
	otherArguments = `(?:[ \t][^\n;|&]*?)??[ \t]`
)

// pattern finds secrets by their context. Its group "secret" is the secret.
type pattern struct {
	// hints spare most texts the regular expression: a lower-cased text that matches contains one of them.
	hints []string
	re    *regexp.Regexp
	// isHarmless rejects a match, and may be nil.
	isHarmless func(match, secret string) bool
}

// newProgramOption matches the password option of programs whose names begin with one of the prefixes.
func newProgramOption(option string, prefixes ...string) pattern {
	return pattern{hints: prefixes, re: regexp.MustCompile(`\b(?:` + strings.Join(prefixes, "|") + `)[\w-]*` +
		otherArguments + option + secretValue)}
}

var patterns = sync.OnceValue(func() []pattern {
	names := []string{"pass", "secret", "token", "community", "credential", "key", "_pwd"}
	// The timeouts of the membership's token, and options without a value, only look like secrets.
	harmless := regexp.MustCompile(`^\s*["']?token[a-z_]*["']?\s*[=:]\s*"?[\d.]{1,7}(?:ms|s)?"?[,)]?$|` +
		`^.?--no-[\w-]+\s|^.?--?[\w-]+\s+--`)
	isHarmless := func(match, _ string) bool { return harmless.MatchString(match) }
	return []pattern{
		{names, regexp.MustCompile(`(?i)` + secretSetting + `["']?\s*=\s*` + secretValue), isHarmless},
		{names, regexp.MustCompile(`(?i)` + secretOption + secretValue), isHarmless},
		// A key of JSON, and a line of YAML.
		{names, regexp.MustCompile(`(?i)` + secretSetting + `\\?["']:[ \t]*` + secretValue), isHarmless},
		{names, regexp.MustCompile(`(?im)^[ \t]*[\w.-]*` + secretSetting + `:[ \t]+` + secretValue +
			`[ \t\r]*(?:$|#)`), isHarmless},
		// Inside a sentence, a plain word after a colon usually begins the cause of an error.
		{names, regexp.MustCompile(`(?i)(?:passw(?:or)?d|passphrase|community|\ssecret):[ \t]+` + secretValue),
			func(_, secret string) bool { return isPlain(strings.TrimRight(secret, ".,:")) }},
		{hints: []string{"://"}, re: regexp.MustCompile(`://[^\s:/@]*:(?P<secret>[^\s/]+)@`)},
		{hints: []string{"authorization:"},
			re: regexp.MustCompile(`(?i)authorization:[ \t]*(?:bearer|basic|token)[ \t]+` + secretValue)},
		newProgramOption(`-p`, "mysql", "mariadb"),
		newProgramOption(`-p[ \t]*`, "sshpass", "fence_", "mongo"),
		newProgramOption(`-P[ \t]*`, "ipmitool", "sqlcmd"),
		newProgramOption(`-a[ \t]+`, "redis-cli", "valkey-cli"),
		newProgramOption(`-w[ \t]*`, "ldap"),
		newProgramOption(`-[cAX][ \t]*`, "snmp"),
		newProgramOption(`(?:-u|--user)[ \t=]*["']?[^\s:]+:`, "curl"),
	}
})

// span is the position of a secret in a text.
type span struct{ start, end int }

func findByContext(text string, list []pattern) (spans []span) {
	if !strings.ContainsAny(text, "=: \t") {
		return nil
	}
	lower := strings.ToLower(text)
	for _, p := range list {
		if p.hints != nil && !slices.ContainsFunc(p.hints, func(h string) bool { return strings.Contains(lower, h) }) {
			continue
		}
		group := 2 * p.re.SubexpIndex("secret")
		for _, m := range p.re.FindAllStringSubmatchIndex(text, -1) {
			if p.isHarmless == nil || !p.isHarmless(text[m[0]:m[1]], text[m[group]:m[group+1]]) {
				spans = append(spans, span{m[group], m[group+1]})
			}
		}
	}
	return spans
}

// replaceSpans treats spans that overlap as one secret.
func replaceSpans(text string, spans []span, replace func(secret string) string) string {
	if len(spans) == 0 {
		return text
	}
	slices.SortFunc(spans, func(a, b span) int { return a.start - b.start })
	var out strings.Builder
	done := 0
	for i := 0; i < len(spans); {
		s := spans[i]
		for i++; i < len(spans) && spans[i].start < s.end; i++ {
			s.end = max(s.end, spans[i].end)
		}
		out.WriteString(text[done:s.start])
		out.WriteString(replace(text[s.start:s.end]))
		done = s.end
	}
	return out.String() + text[done:]
}

// Embedded replaces each secret that its context marks as one, such as password=x, --token x, mysql -px or the
// password of a URL.
func Embedded(text string, replace func(secret string) string) string {
	return replaceSpans(text, findByContext(text, patterns()), replace)
}
