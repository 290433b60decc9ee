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
