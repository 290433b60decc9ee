package live

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/tests/lab/journal"
)

// Difference is something that the two clusters have done in different ways.
type Difference struct {
	// Kind is the same for other resources and nodes.
	Kind string
	// Text says what each side did.
	Text string
	// Parted tells that the clusters are no longer alike, so that what follows says nothing.
	Parted bool
}

// after is what one side looks like after a step.
type after struct {
	result   result
	state    state
	odd      string // what was wrong with the way there
	calls    []journal.Call
	breaches []string
	ran      map[string]bool        // resources that have been started at some time
	began    map[where]journal.Call // with which call each instance had begun before
	lost     int                    // nodes that were fenced
}

// names are those that the administrator gives: a letter for what it is, a number, for members another letter.
var names = regexp.MustCompile(`\b([a-z])[0-9]+([a-d]?)\b`)

var letters = map[string]string{"n": "NODE", "r": "RSC", "s": "UNIT", "g": "GROUP", "c": "CLONE", "k": "INSTANCE", "m": "PROMOTABLE"}

var digest = regexp.MustCompile(`(digest=)?\b[0-9a-f]{32}\b`)

// general replaces names by what they stand for.
func general(text string) string {
	text = names.ReplaceAllStringFunc(text, func(name string) string {
		m := names.FindStringSubmatch(name)
		if m[2] != "" {
			return "MEMBER"
		}
		return or(letters[m[1]], name)
	})
	return digest.ReplaceAllString(text, "DIGEST")
}

// findings collects the differences after a step.
type findings struct {
	about    string          // the kind of step
	config   []string        // the configuration after it
	toldElse map[string]bool // clones whose instances Pacemaker tells something else, because of a difference that stays
	started  map[where]bool  // by both sides
	mishap   bool            // something has failed with Pacemaker, or a node was fenced
	erased   bool            // something deleted was stopped
	all      []Difference
}

// add notes a difference. where is the resource or node that it is about, if that is not in what.
func (f *findings) add(parted bool, what, where, theirs, ours string) {
	if theirs == ours {
		return
	}
	f.all = append(f.all, Difference{
		Kind:   general(fmt.Sprintf("%s: %s: %s / %s", f.about, what, or(theirs, "-"), or(ours, "-"))),
		Text:   fmt.Sprintf("%s %s\n  pacemaker: %s\n  holdfast:  %s", what, where, or(theirs, "-"), or(ours, "-")),
		Parted: parted,
	})
}

// compare returns what differs after a step. hurried tells that a change came while another was under way: then only
// what it has come to counts, and the order in which things were done.
func compare(step Step, theirs, ours after, hurried bool) []Difference {
	if d := parted(step, theirs, ours); d != nil {
		return []Difference{*d}
	}
	f := &findings{about: topic(step), config: ours.state.config, toldElse: map[string]bool{}, started: map[where]bool{}}
	if f.answers(step, theirs.result, ours.result); slices.ContainsFunc(f.all, func(d Difference) bool { return d.Parted }) {
		return f.all
	}
	if verb, _ := step.verb(); verb == "" && theirs.odd == "" {
		f.add(false, "settling", "", "", ours.odd)
	}
	f.states(theirs.state, ours.state)
	if hurried {
		f.hurried()
	}
	for _, b := range ours.breaches {
		if !slices.Contains(theirs.breaches, b) {
			f.add(false, "order", "", "kept", b)
		}
	}
	f.mishap = len(failed(theirs.calls)) > 0 || theirs.lost > 0
	if !hurried {
		f.calls(theirs.calls, ours.calls, ours.began)
	}
	f.exchanged()
	// What was recorded follows from what was done.
	if done := slices.DeleteFunc(slices.Clone(f.all), func(d Difference) bool { return strings.Contains(d.Kind, ": results: ") }); len(done) > 0 {
		return done
	}
	return f.all
}

const hurriedKind = "a place that was chosen between two changes"

// hurried finds what runs in the same way on other nodes after several changes at once, or has come there in another way.
func (f *findings) hurried() {
	for i, d := range f.all {
		if strings.Contains(d.Kind, ": results: ") && strings.Contains(d.Kind, "_last_0: ") {
			f.all[i].Kind = hurriedKind
		}
		_, place, _ := strings.Cut(d.Kind, ": place: ")
		_, place, is := strings.Cut(place, ": ")
		if theirs, ours, _ := strings.Cut(place, " / "); is && theirs == ours {
			f.all[i].Kind = hurriedKind
		}
	}
}

// killed is the exit status of a command whose node has lost its power.
const killed = 137

func (f *findings) answers(step Step, theirs, ours result) {
	if slices.Contains(theirs.codes, killed) || slices.Contains(ours.codes, killed) {
		return // its node was fenced because of it, and it is chance whether it had ended by then
	}
	if step.Where == Apply && slices.Equal(ours.codes, []int{1}) && strings.Contains(ours.output, "Nothing was removed") {
		f.all = append(f.all, Difference{Kind: refusedKind, Text: tail(ours.output)})
		return
	}
	if slices.Equal(ours.codes, []int{api.CodeNoQuorum}) && ours.minority {
		f.all = append(f.all, Difference{Kind: inquorateKind, Text: tail(ours.output), Parted: true})
		return
	}
	if !slices.Equal(theirs.codes, ours.codes) {
		f.add(false, "exit status", "", fmt.Sprint(theirs.codes), fmt.Sprint(ours.codes))
		f.all[len(f.all)-1].Text += "\n  pacemaker says: " + tail(theirs.output) + "\n  holdfast says: " + tail(ours.output)
		return
	}
	if strings.Contains(step.What, "--locate") || strings.Contains(step.What, "--query") {
		f.add(false, "answer", "", sorted(theirs.output), sorted(ours.output))
	}
}

const inquorateKind = "a change without quorum"

const refusedKind = "the removal of what would run on"

func tail(s string) string { return s[max(0, len(s)-300):] }

func sorted(text string) string {
	lines := strings.Split(text, "\n")
	slices.Sort(lines)
	return strings.Join(lines, "\n")
}

func (f *findings) states(theirs, ours state) {
	for _, part := range []struct {
		name string
		a, b map[string]string
	}{
		{"node", theirs.nodes, ours.nodes}, {"fenced", theirs.fenced, ours.fenced}, {"place", theirs.where, ours.where},
		{"attribute", theirs.attributes, ours.attributes}, {"results", theirs.results, ours.results},
	} {
		for _, name := range changed(part.a, part.b) {
			if part.name == "results" && absent(part.a[name]) && absent(part.b[name]) {
				continue // it may be gone before a node has been asked
			}
			f.add(part.name != "results", part.name+": "+name, "", part.a[name], part.b[name])
			if part.name == "place" && reloaded(part.a[name], part.b[name]) {
				f.all[len(f.all)-1].Kind = reloadedKind
			}
			if part.name != "attribute" {
				continue
			}
			if uncleared(name, part.a, part.b) {
				f.all[len(f.all)-1].Kind = unclearedKind
			}
			// Without its parameters an agent does not delete its promotion score. Failures may outlive what has failed.
			if m := attributeOf.FindStringSubmatch(name); m != nil && part.b[name] == "" && f.deleted(m[1]) {
				f.all[len(f.all)-1].Kind = deletedKind
			}
		}
	}
	if !slices.Equal(theirs.config, ours.config) {
		without := func(a, b []string) string {
			return strings.Join(slices.DeleteFunc(slices.Clone(a), func(e string) bool { return slices.Contains(b, e) }), "; ")
		}
		a, b := without(theirs.config, ours.config), without(ours.config, theirs.config)
		if a == "" && b == "" {
			a, b = strings.Join(theirs.config, "; "), strings.Join(ours.config, "; ")
		}
		f.add(true, "configuration", "", a, b)
	}
}

func absent(result string) bool { return result == "" || result == notThere }

const reloadedKind = "a promoted instance that was reloaded"

// reloaded tells whether an instance that Pacemaker takes for unpromoted, and does not monitor now, is promoted.
func reloaded(theirs, ours string) bool {
	unpromoted := strings.Split(strings.ReplaceAll(ours, "Promoted ", "Unpromoted "), ", ")
	slices.Sort(unpromoted)
	return strings.Join(unpromoted, ", ") == theirs && strings.Contains(ours, " unmanaged")
}

const unclearedKind = "a failure that is kept although the parameters have changed"

// uncleared tells whether Pacemaker has kept the failure of a monitor, and both have the one of a later start.
func uncleared(name string, theirs, ours map[string]string) bool {
	m := monitorFailed.FindStringSubmatch(name)
	if m == nil || ours[name] != "" {
		return false
	}
	start := m[1] + " fail-count-" + m[2] + "#start_0"
	return theirs[start] != "" && theirs[start] == ours[start]
}

// attributeOf finds the resource that an attribute of a node is about.
var attributeOf = regexp.MustCompile(`^\S+ (?:master|fail-count|last-failure)-([^#]+)`)

var monitorFailed = regexp.MustCompile(`^(\S+) (?:fail-count|last-failure)-(.+)#monitor_\d+$`)

// topic is what a step is about, without its values.
func topic(step Step) string {
	if verb, _ := step.verb(); verb != "" {
		return verb
	}
	if m := fault.FindStringSubmatch(step.What); m != nil {
		return "fault in " + m[1]
	}
	if strings.Contains(step.What, "/run/lab-state/") {
		return "death of a service"
	}
	words := strings.Fields(step.What)
	said := words[:1:1]
	for i, w := range words[1:] {
		w = strings.Trim(w, `'"`)
		value := i > 0 && (words[i] == "--set-parameter" || words[i] == "--delete-parameter" || words[i] == "-n")
		if strings.HasPrefix(w, "--") && w != "--xpath" || value || w == "-C" || w == "-M" || w == "-D" || w == "-R" {
			said = append(said, w)
		}
		if strings.HasPrefix(w, "<") && len(w) > 1 {
			said = append(said, strings.Trim(w, "</>"))
			break
		}
	}
	return strings.Join(said, " ")
}

var fault = regexp.MustCompile(`/run/lab/faults/\w+\.([\w-]+)`)
