package protocol

import (
	"slices"
	"strings"
	"unicode"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/internal/ipc"
	"github.com/holdfast-ha/holdfast/internal/redact"
)

// Subcommand is the beginning of a command line of hcs.
type Subcommand string

// The subcommands that act on the running cluster, so that each needs a plan of its own.
const (
	ResourceCleanup Subcommand = "resource cleanup"
	StonithFence    Subcommand = "stonith fence"
	StonithConfirm  Subcommand = "stonith confirm"
	StonithTest     Subcommand = "stonith test"
	HistoryCleanup  Subcommand = "stonith history cleanup"
	QuorumUnblock   Subcommand = "quorum unblock"
	ExpectedVotes   Subcommand = "quorum expected-votes"
)

// NodeOption is the only option that a command may have, and only ResourceCleanup.
const NodeOption = "--node"

const (
	maxOperands = 64
	maxSetting  = 4096
)

// allowed is what the verb Command can run, with the least and the most operands. It covers the advice of hcs,
// except for commands that have to run on a certain node.
var allowed = []struct {
	name        Subcommand
	least, most int
}{
	{ResourceCleanup, 1, 3}, {StonithFence, 1, 1}, {StonithConfirm, 1, 1}, {StonithTest, 1, 2}, {HistoryCleanup, 0, 1},
	{QuorumUnblock, 0, 0}, {ExpectedVotes, 1, 1},
	// The rest only edits the configuration.
	{"node standby", 1, 1}, {"node unstandby", 1, 1}, {"node unmaintenance", 1, 1},
	{"property set", 1, maxOperands}, {"property unset", 1, maxOperands},
	{"resource clear", 1, 2}, {"resource defaults", 1, maxOperands}, {"resource delete", 1, 1},
	{"resource enable", 1, maxOperands}, {"resource manage", 1, maxOperands}, {"resource unmanage", 1, maxOperands},
	{"resource op add", 2, maxOperands}, {"resource update", 2, maxOperands},
	{"stonith enable", 1, maxOperands}, {"stonith meta", 2, maxOperands}, {"stonith update", 2, maxOperands},
	{"constraint delete", 1, maxOperands}, {"constraint location", 3, 3}, {"constraint order", 3, 3},
}

// SplitCommand returns the allowed subcommand with which the arguments begin, "" for none, and its operands.
func SplitCommand(args []string) (name Subcommand, operands []string) {
	for _, c := range allowed {
		words := strings.Fields(string(c.name))
		if n := len(args) - len(words); n >= c.least && n <= c.most && slices.Equal(args[:len(words)], words) {
			return c.name, args[len(words):]
		}
	}
	return "", nil
}

// CheckCommand refuses arguments that the verb Command cannot run.
func CheckCommand(args []string) error {
	name, operands := SplitCommand(args)
	if name == "" {
		return ipc.Errorf(api.CodeUsage, "invalid command: the web interface cannot run it; use hcs on a node")
	}
	for i, word := range operands {
		switch {
		case word == NodeOption && name == ResourceCleanup && i == len(operands)-2:
		case word == "", word[0] == '-', len(word) > maxSetting, strings.ContainsFunc(word, unicode.IsControl):
			return ipc.Errorf(api.CodeUsage, "invalid operand %d of %s: use a name or NAME=VALUE on one line", i+1,
				name)
		case strings.Contains(word, redact.Placeholder):
			return ipc.Errorf(api.CodeUsage, "invalid operand %d of %s: replace %s with the value", i+1, name,
				redact.Placeholder)
		}
	}
	return nil
}
