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
		`hcs (stonith confirm|stonith fence|quorum unblock|quorum expected-votes|cluster start|` +
			`resource cleanup|resource refresh)([\w -]*)`)
	// placePattern matches the words before a command, if they send the operator to another node.
	placePattern = regexp.MustCompile(`(?:^|[;:] |or )on (\w+)[\w, ]*: $|hcs explain (\w+);.* there: $`)
)

// FindRemedies returns the commands of a problem in hcs status that an operator may run. A command that asserts that a
// node is off is left out unless that is true. A cleanup is left out unless the resource is blocked: no safety rule
// keeps the cluster from recovering from other failures by itself.
func FindRemedies(problem, advice string, s Situation) []Remedy {
	isOn := func(name string) bool { return !slices.Contains(s.Off, name) }
	var remedies []Remedy
	for _, m := range remedyPattern.FindAllStringSubmatch(advice+";"+problem, -1) {
		node := s.Node
		before, _, _ := strings.Cut(advice, m[0])
		if place := placePattern.FindStringSubmatch(before); place != nil {
			node = place[1] + place[2]
		}
		var assertedOff []string
		switch m[1] {
		case "stonith confirm":
			assertedOff = strings.Fields(m[2])
		case "quorum unblock", "quorum expected-votes":
			assertedOff = s.Missing
		case "stonith fence":
			if len(s.Missing) > 0 {
				m[0] = strings.Replace(m[0], "NODE", s.Missing[0], 1)
			}
		case "resource cleanup", "resource refresh":
			if !strings.Contains(problem, "blocked") {
				continue
			}
		}
		if isOn(node) && !slices.ContainsFunc(assertedOff, isOn) {
			remedies = append(remedies, Remedy{node, strings.TrimSpace(m[0])})
		}
	}
	return remedies
}
