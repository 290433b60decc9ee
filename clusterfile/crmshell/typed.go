package crmshell

import (
	"regexp"
	"slices"
	"strings"
)

// plain takes back what web pages make of a line: blanks that do not break, and quotes of print. What stands in quotes stays as it is.
func plain(line string) string {
	const double, single = "\u201c\u201d\u201e", "\u2018\u2019"
	if !strings.ContainsAny(line, double+single+"\u00a0") {
		return line
	}
	var b strings.Builder
	closing, escaped := "", false
	for _, c := range line {
		is := string(c)
		switch {
		case escaped:
			escaped = false
		case is == `\`:
			escaped = true
		case closing != "":
			if !strings.Contains(closing, is) {
				break
			}
			if closing = ""; strings.Contains(double, is) {
				is = `"`
			} else if strings.Contains(single, is) {
				is = "'"
			}
		case is == `"` || is == "'":
			closing = is
		case strings.Contains(double, is):
			closing, is = double, `"`
		case is == "\u2018":
			closing, is = single, "'"
		case is == "\u00a0":
			is = " "
		}
		b.WriteString(is)
	}
	return b.String()
}

// withoutRemark takes off what people write behind an object or the backslash that continues it: a # with blanks around it, which
// is no word of crmsh, or // behind the backslash.
func withoutRemark(line string) string {
	if at := slashes.FindStringIndex(line); at != nil {
		return line[:at[0]+1]
	}
	quote := byte(0)
	for i := 0; i < len(line); i++ {
		switch c := line[i]; {
		case c == '\\' && i+1 < len(line) && line[i+1] != ' ' && line[i+1] != '\t':
			i++
		case quote != 0:
			if c == quote {
				quote = 0
			}
		case c == '"' || c == '\'':
			quote = c
		case c == '#' && strings.TrimSpace(line[max(i-1, 0):i]+line[i+1:min(i+2, len(line))]) == "":
			return line[:i]
		}
	}
	return line
}

var (
	slashes = regexp.MustCompile(`\\[ \t]+//`)
	// prompt is how crmsh asks for a command.
	prompt = regexp.MustCompile(`^crm\([^)]*\)\w*[#>]`)
	// call is how a shell calls crmsh for one object, perhaps behind the shell's own prompt.
	call = regexp.MustCompile(`^(?:[^"'=]*[#$>]\s*)?(?:sudo\s+)?crm(?:\s+-\S+)*\s+configure(?:\s+|$)`)
	// said is what crmsh tells between the lines, and a prompt of the shell behind which nothing stands.
	said = regexp.MustCompile(`^(?:WARNING|INFO): |^(?:\[[^\]]*\]|[\w.-]+[@:][^"'=]*)[#$>]$`)
	// expanded is what a shell fills in. $id, $id-ref and $role belong to crmsh.
	expanded = regexp.MustCompile(`(?:^|[^\\])(\$(?:\{[^}]*\}?|\(|[A-Za-z_][\w-]*))`)
	literal  = regexp.MustCompile(`'[^']*'`)
)

// idle are the commands of a session with crmsh that change nothing in the configuration.
var idle = []string{"configure", "commit", "verify", "show", "edit", "up", "end", "exit", "quit", "bye"}

// typed is the object or the command in a line, "" when there is none. Texts come from terminals, with prompts and the commands of a session, and
// from scripts that call crmsh for each object: then shell is true.
func typed(line string) (object string, shell bool) {
	if line == "" || line[0] == '#' || said.MatchString(line) {
		return "", false
	}
	if at := prompt.FindStringIndex(line); at != nil {
		line = strings.TrimSpace(line[at[1]:])
	} else if at := call.FindStringIndex(line); at != nil {
		line, shell = line[at[1]:], true
	}
	return line, shell
}

// command takes off what a shell does behind a command, such as "; sleep 3" or "> /dev/null".
func command(words []string) (own []string, problem string) {
	for i, w := range words {
		operand, ends := strings.CutSuffix(w, ";")
		if !ends && w != "&&" && w != "||" && w != "|" && w != "&" && !strings.HasPrefix(w, ">") && !strings.HasPrefix(w, "2>") {
			continue
		}
		if slices.Contains(words[i+1:], "crm") {
			return nil, "another crm command follows; put each on its own line"
		}
		if own = words[:i:i]; ends && operand != "" {
			own = append(own, operand)
		}
		return own, ""
	}
	return words, ""
}

// variable is the first thing in a command that the shell fills in, "" when there is none.
func variable(command string) string {
	for _, m := range expanded.FindAllStringSubmatch(literal.ReplaceAllString(command, ""), -1) {
		if !slices.Contains([]string{"$id", "$id-ref", "$role"}, m[1]) {
			return m[1]
		}
	}
	return ""
}

// implied finds the pairs that stand before any keyword. They belong to the part with this one.
func implied(keyword string, operands []string, list []part) ([]string, []part) {
	i := slices.IndexFunc(operands, func(w string) bool { return strings.Contains(w, "=") })
	if i < 1 {
		return operands, list
	}
	return operands[:i], append([]part{{keyword: keyword, words: operands[i:]}}, list...)
}
