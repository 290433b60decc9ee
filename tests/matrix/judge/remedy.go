package judge

import (
	"regexp"
	"slices"
	"strings"
)

// Remedy is a command that hcs status has printed, and the node on which to run it.
type Remedy struct{ Node, Command string }

// Situation is what an operator can verify before following advice.
type Situation struct {
	// Node printed the advice. Missing are the nodes outside its partition.
	Node    string
	Missing []string
	// Off are the nodes that really have no power.
	Off []string
}

var (
	// remedyPattern matches the commands that recover a service without deleting or reconfiguring anything.
	remedyPattern = regexp.MustCompile(
		`hcs (stonith confirm|stonith fence|quorum unblock|cluster start|resource cleanup|resource refresh)([\w -]*)`)
	// placePattern matches advice that sends the operator to another node.
	placePattern = regexp.MustCompile(`^on (\w+): |hcs explain (\w+);.* there: `)
)

// FindRemedies returns the commands in a line of advice that an operator may run. A command that asserts that a node
// is off is left out unless that is true.
func FindRemedies(advice string, s Situation) []Remedy {
	node := s.Node
	if m := placePattern.FindStringSubmatch(advice); m != nil {
		node = m[1] + m[2]
	}
	isOn := func(name string) bool { return !slices.Contains(s.Off, name) }
	var remedies []Remedy
	for _, m := range remedyPattern.FindAllStringSubmatch(advice, -1) {
		var assertedOff []string
		switch m[1] {
		case "stonith confirm":
			assertedOff = strings.Fields(m[2])
		case "quorum unblock":
			assertedOff = s.Missing
		}
		if isOn(node) && !slices.ContainsFunc(assertedOff, isOn) {
			remedies = append(remedies, Remedy{node, strings.TrimSpace(m[0])})
		}
	}
	return remedies
}
