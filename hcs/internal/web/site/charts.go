package site

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/hcs/internal/web/protocol"
)

// timeline has incidents above charts with the same time axis. X is in percent.
type timeline struct {
	// From is the start in Unix ms, and ZoneOffset that of the node's time zone in seconds.
	From       int64
	ZoneOffset int
	Seconds    float64
	Marks      []mark
	Ticks      []int64
	Charts     []chart
	Legend     []line
}

type mark struct {
	api.Incident
	X float64
}

type chart struct {
	Title, Unit, Peak string
	// Scale is the value at the top. Axis has the labels from there down.
	Scale float64
	Axis  []string
	Lines []line
}

// line is the SVG path of one node in seconds and values, so that the script can read them. Style
// selects its colour and dashes.
type line struct {
	Node, Path string
	Style      int
}

type metric struct {
	title, unit string
	scale       float64 // unless the values are larger
	read        func(protocol.Sample) *float64
}

var metrics = []metric{
	{"Load per core", "", 1, func(s protocol.Sample) *float64 { return &s.Load }},
	{"Memory used", " %", 100, func(s protocol.Sample) *float64 { return &s.Memory }},
	{"Pressure", " %", 100, func(s protocol.Sample) *float64 { return &s.Pressure }},
	{"Heartbeat delay", " ms", 50, func(s protocol.Sample) *float64 { return &s.HeartbeatDelay }},
	{"Link loss", " %", 100, func(s protocol.Sample) *float64 { return s.LinkLoss }},
}

const (
	lineStyles = 6
	// maxGap is the time in ms without a sample at which a line breaks.
	maxGap = 3500
)

// roundScale returns the next of 1, 2, 5, 10, 20 and so on, or least.
func roundScale(peak, least float64) float64 {
	if peak <= least {
		return least
	}
	magnitude := math.Pow(10, math.Floor(math.Log10(peak)))
	for _, step := range []float64{1, 2, 5} {
		if peak <= step*magnitude {
			return step * magnitude
		}
	}
	return 10 * magnitude
}

func formatValue(v float64) string { return strconv.FormatFloat(math.Round(v*100)/100, 'f', -1, 64) }

func drawTimeline(from, to int64, incidents []api.Incident, vitals protocol.Vitals) (t timeline) {
	position := func(at int64) float64 { return float64(at-from) / float64(max(to-from, 1)) }
	_, t.ZoneOffset = time.UnixMilli(to).Zone()
	t.From, t.Seconds = from, float64(max(to-from, 1))/1000
	t.Ticks = []int64{from, (from + to) / 2, to}
	for _, in := range incidents {
		if in.Started >= from && in.Started <= to {
			t.Marks = append(t.Marks, mark{in, math.Round(position(in.Started)*1e4) / 100})
		}
	}
	for i, n := range vitals.Nodes {
		t.Legend = append(t.Legend, line{Node: n.Node, Style: i % lineStyles})
		vitals.Nodes[i].Samples = slices.DeleteFunc(n.Samples, func(s protocol.Sample) bool {
			return s.At < from || s.At > to
		})
	}
	for _, m := range metrics {
		c, peak := chart{Title: m.title, Unit: m.unit, Peak: "no data", Lines: slices.Clone(t.Legend)}, -1.0
		for _, n := range vitals.Nodes {
			for _, s := range n.Samples {
				if v := m.read(s); v != nil && *v > peak {
					peak, c.Peak = *v, fmt.Sprintf("peak %g%s on %s", math.Round(*v*10)/10, m.unit, n.Node)
				}
			}
		}
		c.Scale = roundScale(peak, m.scale)
		c.Axis = []string{formatValue(c.Scale) + m.unit, formatValue(c.Scale/2) + m.unit, "0" + m.unit}
		for i, n := range vitals.Nodes {
			var path strings.Builder
			var last int64
			for _, s := range n.Samples {
				if v := m.read(s); v != nil {
					command := 'L'
					if s.At-last > maxGap {
						command = 'M'
					}
					fmt.Fprintf(&path, "%c%.1f %s", command, float64(s.At-from)/1000, formatValue(*v))
					last = s.At
				}
			}
			c.Lines[i].Path = path.String()
		}
		t.Charts = append(t.Charts, c)
	}
	return t
}

// graph draws constraints from left to right. Positions are in pixels.
type graph struct {
	Boxes                  []box
	Edges                  []edge
	Width, Height, Omitted int
}

type box struct {
	ID     string
	IsNode bool
	X, Y   int
}

type edge struct {
	protocol.Relation
	Path string
	X, Y int
}

const maxEdges, boxWidth, columnWidth, rowHeight = 40, 150, 270, 64

// layOutGraph draws the relations of the given resources, each in the column after its predecessors.
func layOutGraph(relations []protocol.Relation, rows []resourceRow) (g graph) {
	relations = slices.DeleteFunc(relations, func(r protocol.Relation) bool {
		return !slices.ContainsFunc(rows, func(x resourceRow) bool { return x.ID == r.From || x.ID == r.To })
	})
	relations, g.Omitted = relations[:min(len(relations), maxEdges)], max(0, len(relations)-maxEdges)
	const maxColumn = 6 // also ends cycles
	column, filled, boxes := map[string]int{}, map[int]int{}, map[string]box{}
	for range maxColumn {
		for _, r := range relations {
			column[r.To] = min(maxColumn, max(column[r.To], column[r.From]+1))
		}
	}
	place := func(id string, isNode bool) box {
		if _, placed := boxes[id]; !placed {
			b := box{id, isNode, 4 + column[id]*columnWidth, 16 + filled[column[id]]*rowHeight}
			filled[column[id]]++
			boxes[id], g.Boxes = b, append(g.Boxes, b)
			g.Width, g.Height = max(g.Width, b.X+boxWidth+4), max(g.Height, b.Y+rowHeight-8)
		}
		return boxes[id]
	}
	for _, r := range relations {
		from, to := place(r.From, false), place(r.To, r.Kind == protocol.Location)
		offset := map[protocol.RelationKind]int{protocol.Order: 9, protocol.Location: 18,
			protocol.Colocation: 29}[r.Kind]
		x1, y1, x2, y2 := from.X+boxWidth, from.Y+offset, to.X, to.Y+offset
		g.Edges = append(g.Edges, edge{r, fmt.Sprintf("M%d %dC%d %[2]d %[4]d %d %d %[5]dm-7 -4l7 4-7 4", x1, y1, x1+60,
			x2-60, y2, x2), (x1 + x2) / 2, (y1+y2)/2 - 4})
	}
	return g
}
