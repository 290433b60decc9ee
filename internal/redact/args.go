package redact

import (
	"slices"
	"strconv"
	"strings"
	"unicode"
)

// valueOptions carry the value of a name that another option gives, as in crm_attribute -n NAME -v VALUE. Pacemaker's
// commands accept any unambiguous prefix of them.
var valueOptions = []string{"--update", "--attr-value", "--parameter-value", "--property-value", "--value"}

// Args hides the secrets in the arguments of a command. XML is left out, because it may hold any.
func Args(args []string, isSecret func(name string) bool) []string {
	named := slices.ContainsFunc(args, func(arg string) bool { return namesSecret(arg, isSecret) })
	out := slices.Clone(args)
	for i, arg := range args {
		previous := ""
		if i > 0 {
			previous = args[i-1]
		}
		name, value, isPair := strings.Cut(arg, "=")
		switch {
		case i == len(args)-1 && setsSecret(args):
			out[i] = Placeholder
		case strings.Contains(arg, "<") && strings.Contains(arg, ">"):
			out[i] = "(XML)"
		case named && isValueOption(previous):
			out[i] = Placeholder
		case named && strings.HasPrefix(arg, "-v") && len(arg) > 2:
			out[i] = "-v" + Placeholder
		case isPair && value != "" && isName(name) && (isSecret(name) || named && isValueOption(name)):
			out[i] = name + "=" + Placeholder
		case i > 1 && isName(previous) && isSecret(previous) && !strings.HasPrefix(arg, "-") &&
			(strings.HasPrefix(previous, "--") || args[i-2] == "set"):
			out[i] = Placeholder // --token VALUE, and crmsh's set NAME VALUE
		default:
			out[i] = Text(arg, nil)
		}
	}
	return out
}

// setsSecret recognises cibsecret set and crm resource secret, whose last argument is a secret whatever its name.
func setsSecret(args []string) bool {
	at := slices.IndexFunc(args, func(arg string) bool { return arg == "cibsecret" || arg == "secret" })
	return at >= 0 && slices.Contains(args[at:], "set")
}

// namesSecret reports whether an argument is the name of a secret, alone or attached to its option.
func namesSecret(arg string, isSecret func(string) bool) bool {
	if _, value, isPair := strings.Cut(arg, "="); isPair {
		return strings.HasPrefix(arg, "--") && isSecret(value)
	}
	return isSecret(arg) || len(arg) > 2 && arg[0] == '-' && isSecret(arg[2:])
}

func isValueOption(arg string) bool {
	if !strings.HasPrefix(arg, "--") {
		return len(arg) > 1 && arg[0] == '-' && strings.HasSuffix(arg, "v")
	}
	return len(arg) > 2 && slices.ContainsFunc(valueOptions, func(o string) bool { return strings.HasPrefix(o, arg) })
}

func isName(word string) bool { return word != "" && !strings.ContainsAny(word, "= \t\n:/") }

// Join writes arguments as one line, with quotes where a shell needs them and without control characters.
func Join(args []string) string {
	words := make([]string, len(args))
	for i, arg := range args {
		switch {
		case strings.ContainsFunc(arg, func(r rune) bool { return !unicode.IsPrint(r) }):
			words[i] = strconv.Quote(arg)
		case arg == "" || strings.ContainsAny(arg, " \"'$&;|<>*#\\`"):
			words[i] = "'" + strings.ReplaceAll(arg, "'", `'\''`) + "'"
		default:
			words[i] = arg
		}
	}
	return strings.Join(words, " ")
}
