package protocol

import (
	"slices"
	"strings"
	"unicode"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/clusterfile/outline"
	"github.com/holdfast-ha/holdfast/internal/ipc"
)

// Verb names an action.
type Verb string

// The verbs that need a special plan or a confirmation.
const (
	Fence    Verb = "fence"
	Apply    Verb = "apply"
	Rollback Verb = "rollback"
	Confirm  Verb = "confirm"
	Revert   Verb = "revert"
	Doctor   Verb = "doctor"
	// Command runs Action.Args, if CheckCommand allows them.
	Command Verb = "command"
)

// Action is a change that a user asks for.
type Action struct {
	Verb     Verb   `json:"verb"`
	Resource string `json:"resource,omitempty"`
	Node     string `json:"node,omitempty"`
	Revision string `json:"revision,omitempty"`
	// Args are the words of a command after "hcs".
	Args []string `json:"args,omitempty"`
	// Text is the cluster file to apply. Base is Config.Base of the file that was edited.
	Text string `json:"text,omitempty"`
	Base string `json:"base,omitempty"`
	// Plan is Plan.Digest. With it, the action is refused if its plan is no longer the same.
	Plan string `json:"plan,omitempty"`
}

// command is the command line of a verb. Upper-case words are operands, optional in brackets.
type command struct {
	verb Verb
	line string
}

// commands and allowed are everything that the web interface can do to a cluster.
var commands = []command{
	{"standby", "node standby NODE"},
	{"unstandby", "node unstandby NODE"},
	{"node-maintenance", "node maintenance NODE"},
	{"node-unmaintenance", "node unmaintenance NODE"},
	{"maintenance", "property set maintenance-mode=true"},
	{"unmaintenance", "property set maintenance-mode=false"},
	{"resource-maintenance", "resource meta RESOURCE maintenance=true"},
	{"resource-unmaintenance", "resource meta RESOURCE maintenance="},
	{"move", "resource move RESOURCE [NODE]"},
	{"clear", "resource clear RESOURCE"},
	{"enable", "resource enable RESOURCE"},
	{"disable", "resource disable RESOURCE"},
	{"cleanup", "resource cleanup RESOURCE"},
	{"switchover", "database switchover RESOURCE [NODE]"},
	{Fence, "stonith fence NODE"},
	{Apply, "apply"},
	{Rollback, "config rollback REVISION"},
	{Confirm, "apply --confirm"},
	{Revert, "apply --revert"},
	{Doctor, "doctor"},
	{Command, ""},
}

// ListVerbs returns the names of all actions.
func ListVerbs() (names []string) {
	for _, c := range commands {
		names = append(names, string(c.verb))
	}
	return names
}

// BuildArgs returns the arguments of the hcs command that performs the action.
func (a Action) BuildArgs() ([]string, error) {
	i := slices.IndexFunc(commands, func(c command) bool { return c.verb == a.Verb })
	if i < 0 {
		return nil, ipc.Errorf(api.CodeUsage, "invalid verb %q: use one of %s", a.Verb, strings.Join(ListVerbs(), ", "))
	}
	operands := map[string]string{"RESOURCE": a.Resource, "NODE": a.Node, "REVISION": a.Revision}
	var args []string
	for word := range strings.FieldsSeq(commands[i].line) {
		name := strings.Trim(word, "[]")
		value, isOperand := operands[name]
		delete(operands, name)
		switch {
		case !isOperand:
			args = append(args, word)
		case value == "" && name != word:
		default:
			if err := CheckOperand(strings.ToLower(name), value); err != nil {
				return nil, err
			}
			args = append(args, value)
		}
	}
	for _, name := range []string{"RESOURCE", "NODE", "REVISION"} {
		if operands[name] != "" {
			return nil, ipc.Errorf(api.CodeUsage, "invalid action: %s takes no %s", a.Verb, strings.ToLower(name))
		}
	}
	if (a.Verb == Apply) != (a.Text != "") {
		return nil, ipc.Errorf(api.CodeUsage, "invalid action: apply needs a text, and no other verb takes one")
	}
	if a.Verb == Command {
		return a.Args, CheckCommand(a.Args)
	}
	if len(a.Args) > 0 {
		return nil, ipc.Errorf(api.CodeUsage, "invalid action: %s takes no args", a.Verb)
	}
	return args, nil
}

const maxOperand = 256

// CheckOperand refuses a value that hcs would read as an option or a setting instead of a name.
func CheckOperand(name, value string) error {
	switch {
	case value == "":
		return ipc.Errorf(api.CodeUsage, "invalid request: %s is missing", name)
	case len(value) > maxOperand, value[0] == '-', strings.Contains(value, "="),
		strings.ContainsFunc(value, unicode.IsControl):
		return ipc.Errorf(api.CodeUsage, "invalid %s %.80q: use its name", name, value)
	}
	return nil
}

// Plan is what an action would do.
type Plan struct {
	// Command is the equivalent command line.
	Command string           `json:"command"`
	Changes []outline.Change `json:"changes"`
	// Steps are what the cluster would do in response.
	Steps    []string `json:"steps"`
	Warnings []string `json:"warnings"`
	// Pending is what the cluster has yet to do, with or without the action.
	Pending []string `json:"pending,omitempty"`
	// Interruption says how the action takes away the page or the API that has asked for it.
	Interruption string `json:"interruption,omitempty"`
	// Attestation is what the user vouches for by running the action, because the cluster cannot check it.
	Attestation string `json:"attestation,omitempty"`
	// Digest identifies the changes and steps.
	Digest string `json:"digest"`
}

// Result is the output of an action's command.
type Result struct {
	Command string `json:"command"`
	Output  string `json:"output"`
}
