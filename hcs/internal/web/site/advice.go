package site

import (
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/holdfast-ha/holdfast/hcs/internal/web/protocol"
)

// fragment is a part of an advice: prose, a command that the page can run, or one whose output a page shows.
type fragment struct {
	Text string
	Args []string
	Page string
}

// commandWord is an operand, which may end in a quoted value. It does not end in punctuation.
const commandWord = `[^\s;,()"]+="(?:[^"\\]|\\.)*"|[^\s;,()"\x60]*[^\s;,()"\x60.:]`

var (
	commandInText = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`\bhcs(?: (?:` + commandWord + `))+`)
	})
	wordInCommand = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(commandWord) })
	// proseWords continue the sentence after a command, and placeholders stand for what the reader has to choose.
	proseWords   = []string{"shows", "lists", "lets", "clears", "marks", "prints", "predicts", "on", "and", "or", "to"}
	placeholders = []string{"NODE", "RESOURCE", "DEVICE", "AGENT", "ID", "NAME"}
)

// pagesOfCommands show what a command prints, or let the reader fill in its operands.
var pagesOfCommands = [][2]string{
	{"stonith history", "/fencing"}, {"stonith status", "/fencing"}, {"stonith health", "/fencing"},
	{"stonith test", "/fencing"}, {"stonith update", "/fencing"}, {"stonith create", "/config"},
	{"alarms", "/alarms"}, {"database status", "/resources"}, {"config history", "/config"}, {"simulate", "/what-if"},
}

func findPage(args []string) string {
	switch {
	case len(args) == 2 && args[0] == "explain" && !slices.Contains(placeholders, args[1]):
		return "/explain/" + url.PathEscape(args[1])
	case slices.Equal(args, []string{"doctor"}):
		return "/what-if"
	}
	for _, p := range pagesOfCommands {
		if strings.HasPrefix(strings.Join(args, " ")+" ", p[0]+" ") {
			return p[1]
		}
	}
	return ""
}

// parseCommand returns the arguments of the command with which a text begins, and its length.
func parseCommand(text string) (args []string, length int) {
	for _, at := range wordInCommand().FindAllStringIndex(text, -1) {
		word := text[at[0]:at[1]]
		if slices.Contains(proseWords, word) {
			break
		}
		if name, quoted, isSetting := strings.Cut(word, "="); isSetting {
			if value, err := strconv.Unquote(quoted); err == nil {
				word = name + "=" + value
			}
		}
		args, length = append(args, word), at[1]
	}
	return args[1:], length
}

// splitAdvice finds the commands in an advice. They stay in their sentence, which often has their condition.
func splitAdvice(text string) (list []fragment) {
	for {
		at := commandInText().FindStringIndex(text)
		if at == nil {
			return append(list, fragment{Text: text})
		}
		args, length := parseCommand(text[at[0]:at[1]])
		command := fragment{Text: text[at[0] : at[0]+length]}
		isComplete := !strings.HasPrefix(text[at[0]+length:], "(") && // a value that is hidden as "(secret)"
			!slices.ContainsFunc(args, func(a string) bool { return slices.Contains(placeholders, a) })
		if isComplete && protocol.CheckCommand(args) == nil {
			command.Args = args
		} else {
			command.Page = findPage(args)
		}
		list, text = append(list, fragment{Text: text[:at[0]]}, command), text[at[0]+length:]
	}
}
