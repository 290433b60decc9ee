package site

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"sync"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/hcs/forecast"
)

// scorePart is a score with its reason.
type scorePart struct{ score, why string }

// describeScoreParts says in one sentence what the parts of a score amount to.
func describeScoreParts(resource, node string, parts []scorePart) string {
	var banned, pinned, all []string
	sum := 0
	for _, p := range parts {
		points, _ := strconv.Atoi(p.score) // 0 for the infinite ones
		switch sum += points; p.score {
		case "-INFINITY":
			banned = append(banned, p.why)
		case "INFINITY", "+INFINITY":
			pinned = append(pinned, p.why)
		}
		all = append(all, fmt.Sprintf("%s: %+d", p.why, points))
	}
	say := func(verb string, reasons []string) string {
		return fmt.Sprintf("%s %s %s (%s).", resource, verb, node, strings.Join(reasons, "; "))
	}
	switch {
	case banned != nil:
		return say("cannot run on", banned)
	case pinned != nil:
		return say("is pinned to", pinned)
	case sum > 0:
		return say("prefers", all)
	case sum < 0:
		return say("avoids", all)
	}
	return say("has no preference for", all)
}

func describeScore(resource string, s forecast.NodeScore) string {
	var parts []scorePart
	for _, reason := range s.Reasons {
		score, why, _ := strings.Cut(reason, ": ")
		parts = append(parts, scorePart{score, why})
	}
	return describeScoreParts(resource, s.Node, parts)
}

var (
	// storedScore begins a part of the note "n2: -INFINITY (a ban), 100 (resource-stickiness)", as incidents store it.
	storedScore = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`(?:^|\), )([+-]?(?:INFINITY|\d+)) \(`)
	})
	// placement matches the scores in the note "stays on n1: its score there is 100, the best (n2 0, n3 0)".
	placement = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`: its score there is [+-]?\w+(, as on |, the best \(.*\)|, and )`)
	})
)

// describeNote turns a note of the scheduler into a sentence without raw scores.
func describeNote(n api.Note) string {
	node, rest, _ := strings.Cut(n.Why, ": ")
	if scores := storedScore().FindAllStringSubmatch(rest, -1); n.Stage == "score" && scores != nil {
		reasons := storedScore().Split(strings.TrimSuffix(rest, ")"), -1)[1:]
		var parts []scorePart
		for i := range min(len(scores), len(reasons)) {
			parts = append(parts, scorePart{scores[i][1], reasons[i]})
		}
		return describeScoreParts(n.Subject, node, parts)
	}
	why := placement().ReplaceAllStringFunc(n.Why, func(match string) string {
		switch {
		case strings.HasSuffix(match, ", as on "):
			return ": it ranks the same on "
		case strings.HasSuffix(match, ", and "):
			return ": "
		}
		return ", the node that it prefers most"
	})
	if n.Stage == "order" || why != "" && why[:1] != strings.ToLower(why[:1]) { // it is a sentence of its own
		return n.Subject + ": " + why + "."
	}
	return n.Subject + " " + why + "."
}
