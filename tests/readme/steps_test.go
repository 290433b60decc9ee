package readme

import (
	"regexp"
	"slices"
	"strings"
)

// step is a line of a console block that begins with a prompt, and the output that the page shows for it.
type step struct {
	at, line string
	output   []string
}

var prompt = regexp.MustCompile(`^(\w+#|lab>) `)

// listSteps splits a console block. A first line without a prompt is a step too, so that the test rejects it.
func (b block) listSteps() (steps []step) {
	for i, line := range b.lines {
		if i == 0 || prompt.MatchString(line) {
			steps = append(steps, step{at: b.at(i), line: line})
		} else {
			last := &steps[len(steps)-1]
			last.output = append(last.output, line)
		}
	}
	return steps
}

// adaptToTwoNodes leaves n3 out. Where n3 returns while n2 is still lost, n2 returns instead and is lost again.
func adaptToTwoNodes(steps []step) (adapted []step) {
	for _, s := range steps {
		lines := []string{strings.ReplaceAll(s.line, " n3", "")}
		switch {
		case s.line == "lab> on n3":
			lines = []string{"lab> on n2"}
		case s.line == "n3# hcs cluster start":
			lines = []string{"n2# hcs cluster start", "lab> off n2"}
		case strings.HasPrefix(s.line, "n3# "), strings.Contains(s.line, "move web n2"): // n2 already runs web
			continue
		}
		for _, s.line = range lines {
			adapted = append(adapted, s)
		}
	}
	return adapted
}

var tableHeader = regexp.MustCompile(`^[A-Z]+( +[A-Z]+)+$`)

// findMissingColumns returns the columns of the tables on the page that the real output lacks. Rows vary by run.
func (s step) findMissingColumns(output string) (missing []string) {
	for _, line := range s.output {
		if tableHeader.MatchString(line) {
			missing = append(missing, strings.Fields(line)...)
		}
	}
	words := strings.Fields(output)
	return slices.DeleteFunc(missing, func(title string) bool { return slices.Contains(words, title) })
}
