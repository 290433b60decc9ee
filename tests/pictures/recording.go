package main

import (
	"bufio"
	"errors"
	"fmt"
	"html"
	"io"
	"strings"
	"time"
	"unicode/utf8"
)

// timedLine is a line of output, and how long after the first line it was printed.
type timedLine struct {
	at   time.Duration
	text string
}

// record reads a program's output while it runs.
func record(in io.Reader, now func() time.Time) ([]timedLine, error) {
	var lines []timedLine
	var began time.Time
	scanner := bufio.NewScanner(in)
	for scanner.Scan() {
		at := now()
		if lines == nil {
			began = at
		}
		lines = append(lines, timedLine{at.Sub(began), scanner.Text()})
	}
	if lines == nil && scanner.Err() == nil {
		return nil, errors.New("the input is empty")
	}
	return lines, scanner.Err()
}

// Sizes in the recording, in pixels, and of its terminal.
const (
	lineHeight   = 16
	columnWidth  = 7.3
	margin       = 10
	terminalRows = 24
)

// finalPause is how long the last screen stays before the recording repeats.
const finalPause = 15 * time.Second

// drawRecording animates the lines in real time, in a scrolling terminal. Without animation it shows the last screen.
func drawRecording(lines []timedLine) string {
	total := lines[len(lines)-1].at + finalPause
	percent := func(at time.Duration) string { return fmt.Sprintf("%.2f%%", 100*at.Seconds()/total.Seconds()) }
	scroll := func(line int) string {
		return fmt.Sprintf("transform:translateY(%dpx)", -max(0, line+1-terminalRows)*lineHeight)
	}
	var frames, covers, text strings.Builder
	columns := 0
	for i, l := range lines {
		columns = max(columns, utf8.RuneCountInString(l.text))
		fmt.Fprintf(&text, `<text x="%d" y="%d" xml:space="preserve">%s</text>`+"\n", margin, (i+1)*lineHeight-3,
			html.EscapeString(l.text))
		if i+1 == len(lines) || percent(lines[i+1].at) != percent(l.at) {
			fmt.Fprintf(&frames, "%s{%s}", percent(l.at), scroll(i))
			fmt.Fprintf(&covers, "%s{transform:translateY(%dpx)}", percent(l.at), (i+1-len(lines))*lineHeight)
		}
	}
	return fmt.Sprintf(`<svg xmlns="http://www.w3.org/2000/svg" width="%.0f" height="%d"
 font-family="monospace" font-size="12">
<style>
@keyframes scroll{%s}
@keyframes reveal{%s}
#screen{%s;animation:scroll %[6]s step-end infinite}
#cover{animation:reveal %[6]s step-end infinite}
</style>
<rect width="100%%" height="100%%" fill="#0d1117"/>
<g id="screen" fill="#e6edf3">
%[7]s<rect id="cover" y="%[8]d" width="100%%" height="100%%" fill="#0d1117"/>
</g>
</svg>
`, float64(columns)*columnWidth+2*margin, terminalRows*lineHeight+margin, &frames, &covers, scroll(len(lines)-1),
		fmt.Sprintf("%.2fs", total.Seconds()), &text, len(lines)*lineHeight+1)
}
