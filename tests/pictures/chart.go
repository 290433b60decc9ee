package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strings"
)

// figure is a line of the benchmark's output.
type figure struct {
	Name   string
	Median float64
	Peer   struct{ Median float64 }
}

// chartRows are the figures that the chart shows, with their labels.
var chartRows = []struct{ name, label string }{
	{"failover-3-dc", "3 nodes, DC lost"},
	{"failover-3-other", "3 nodes, other node lost"},
	{"failover-2-dc", "2 nodes, DC lost"},
	{"failover-2-other", "2 nodes, other node lost"},
}

// Sizes in the chart, in pixels.
const (
	chartWidth = 720
	labelWidth = 180
	longestBar = 400
	barHeight  = 18
	rowHeight  = 52
	titleSpace = 44
)

// drawChart draws a pair of bars for each failover in the benchmark's output.
func drawChart(in io.Reader) (string, error) {
	figures, longest := map[string]figure{}, 0.0
	for lines := json.NewDecoder(in); ; {
		var f figure
		if err := lines.Decode(&f); errors.Is(err, io.EOF) {
			break
		} else if err != nil {
			return "", fmt.Errorf("invalid benchmark output: %w", err)
		}
		figures[f.Name] = f
	}
	for _, row := range chartRows {
		f := figures[row.name]
		if f.Median <= 0 || f.Peer.Median <= 0 {
			return "", fmt.Errorf("the benchmark's output lacks %s for both stacks", row.name)
		}
		longest = max(longest, f.Median, f.Peer.Median)
	}
	var b strings.Builder
	fmt.Fprintf(&b, `<svg xmlns="http://www.w3.org/2000/svg" width="%d" height="%d"
 font-family="sans-serif" font-size="13">
<rect width="100%%" height="100%%" fill="white"/>
<text x="10" y="24" font-weight="bold">From a power cut until the address answers again (median)</text>
`, chartWidth, titleSpace+len(chartRows)*rowHeight)
	drawBar := func(y int, stack, color string, ms float64) {
		width := int(ms / longest * longestBar)
		fmt.Fprintf(&b, `<rect x="%d" y="%d" width="%d" height="%d" fill="%s"/>`,
			labelWidth, y, width, barHeight, color)
		fmt.Fprintf(&b, `<text x="%d" y="%d">%s %.1f s</text>`+"\n", labelWidth+width+6, y+14, stack, ms/1000)
	}
	for i, row := range chartRows {
		y := titleSpace + i*rowHeight
		fmt.Fprintf(&b, `<text x="10" y="%d">%s</text>`+"\n", y+barHeight+5, row.label)
		drawBar(y, "Holdfast", "#0969da", figures[row.name].Median)
		drawBar(y+barHeight+2, "Pacemaker", "#8c959f", figures[row.name].Peer.Median)
	}
	return b.String() + "</svg>\n", nil
}
