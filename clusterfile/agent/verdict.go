package agent

import (
	"slices"
	"strconv"
	"strings"
)

// Answer is the result of an agent's validate-all.
type Answer struct {
	Code int
	// Ran is false when the agent gave no answer, because it was killed or could not be started.
	Ran bool
	// Said is what the agent wrote to stderr.
	Said string
}

// OCF exit codes for wrong values. The first means that a value is wrong on this machine, the second that it is wrong
// everywhere.
const (
	wrongHere       = 2
	wrongEverywhere = 6
)

var (
	// elsewhere matches complaints about the machine on which the agent was run, or about a clone to which the resource
	// does not belong yet. They may not apply on another node, or later. Many agents check that a program, a device or a
	// mounted directory exists, whatever exit code they return.
	elsewhere = pattern(`(?i)\b(not|n't|no longer) (yet )?(exist|found|find|installed|available|running|mounted|accessible|reachable|readable|writable|writeable|executable|connect|started|active|be (found|read|opened))` +
		`|no such |\bno [^.:;]* found|not an existing|not a (\(?local\)? )?(block device|directory)|unreachable|(gone|file|devices) missing|cannot (find|open|read|access|connect|stat)|unable to|failed to|couldn't|could not|missing (binary|command|program)|permission|denied|connection|required binary|refused|timed out|does not exist|doesn't exist|\bmeta\b|clone|notify|(master|promoted)[-_]max|multi-?state|master/slave|promotable`)
	// malformed matches complaints about a value itself.
	malformed = pattern(`(?i)invalid|not valid|not a |not an |must |should |illegal|numeric|integer|unsupported|unknown|out of range|malformed|syntax|wrong|excludes?|needed|not set|specify|required|please set`)
	// missing matches complaints about a parameter that is not set.
	missing = pattern(`(?i)needed|not set|specify|required|please|missing|empty`)
	// logged matches the prefix of an agent's log lines. The words are their severity.
	logged = pattern(`^.*?\b(ERROR|CRIT|WARNING|INFO|DEBUG|NOTICE|error|crit|warning|info|debug|notice): `)
)

const reasonPrefix = "ocf-exit-reason:"

// Judge interprets an agent's answer about values. refused are the problems that exist wherever the resource runs. Their
// Name is "" when the agent does not say which parameter it means. unsure is the reason why the agent could not check the
// values on this machine, or "".
func Judge(a Answer, params map[string]string) (refused []Finding, unsure string) {
	if !a.Ran {
		return nil, "it did not respond"
	}
	if a.Code == 0 {
		return nil, ""
	}
	for _, line := range complaints(a.Said) {
		names := meant(line, params)
		switch {
		case elsewhere().MatchString(line):
			if unsure == "" {
				unsure = line
			}
		case a.Code == wrongEverywhere || a.Code == wrongHere:
			if len(names) == 0 && !malformed().MatchString(line) {
				continue
			}
			if len(names) == 0 && !missing().MatchString(line) {
				names = sorted(params) // one of them
			}
			refused = append(refused, Finding{strings.Join(names, ", "), line})
		case len(names) > 0 && malformed().MatchString(line):
			refused = append(refused, Finding{strings.Join(names, ", "), line})
		}
	}
	if len(refused) > 0 || unsure != "" {
		if len(refused) > 0 {
			unsure = ""
		}
		return refused, unsure
	}
	why := "it exited with status " + strconv.Itoa(a.Code) + " and gave no reason"
	if said := complaints(a.Said); len(said) > 0 {
		why = said[0]
	}
	if a.Code == wrongEverywhere && len(params) > 0 { // SysInfo refuses its own defaults, and runs with them
		return []Finding{{strings.Join(sorted(params), ", "), "rejected by the agent: " + why}}, ""
	}
	return nil, why
}

// complaints returns the lines in which an agent says what is wrong, each one once.
func complaints(text string) []string {
	var list []string
	for line := range strings.Lines(text) {
		line = strings.TrimSpace(line)
		if m := logged().FindStringSubmatch(line); m != nil {
			if s := strings.ToLower(m[1]); s != "error" && s != "crit" {
				continue
			}
			line = strings.TrimPrefix(line, m[0])
		}
		line = strings.TrimSpace(strings.TrimPrefix(line, reasonPrefix))
		if line != "" && !slices.Contains(list, line) {
			list = append(list, line)
		}
	}
	return list
}

// meant returns the parameters to which a complaint refers, by their name or by their value.
func meant(line string, params map[string]string) []string {
	var byName, byValue []string
	for _, name := range sorted(params) {
		switch v := params[name]; {
		case hasWord(line, name) || hasWord(line, "OCF_RESKEY_"+name):
			byName = append(byName, name)
		case len(v) > 1 && hasWord(line, v) || v != "" && (strings.Contains(line, "["+v+"]") || strings.Contains(line, `"`+v+`"`)):
			byValue = append(byValue, name)
		}
	}
	if len(byName) > 0 {
		return byName
	}
	return byValue
}

// hasWord reports whether a text contains a word that is not part of a longer one.
func hasWord(text, word string) bool {
	for rest := text; word != ""; {
		at := strings.Index(rest, word)
		if at < 0 {
			return false
		}
		end := at + len(word)
		if (at == 0 || !wordByte(rest[at-1])) && (end == len(rest) || !wordByte(rest[end])) {
			return true
		}
		rest = rest[at+1:]
	}
	return false
}

func wordByte(c byte) bool {
	return c == '_' || c == '-' || c >= '0' && c <= '9' || c >= 'a' && c <= 'z' || c >= 'A' && c <= 'Z'
}

// notAsked are agents whose validate-all does more than check values: it changes files, or connects to a cloud service.
var notAsked = []string{"anything", "pgsql", "slapd", "aliyun-", "aws", "azure-events", "gcp-", "openstack-", "ocivip"}

// Askable reports whether an agent can be asked at any time, without side effects, whether it accepts values.
func Askable(ref Ref) bool {
	return ref.Class == "ocf" && (ref.Provider != "heartbeat" || !slices.ContainsFunc(notAsked, func(name string) bool { return strings.HasPrefix(ref.Type, name) }))
}

// NodeAddress finds an address that the cluster would move although it belongs to a node itself. Moving it would cut off
// the node. nodes has the names of the nodes by address.
func NodeAddress(ref Ref, params, nodes map[string]string) []Finding {
	switch ref.String() {
	case "ocf:holdfast:vip", "ocf:heartbeat:IPaddr2", "ocf:heartbeat:IPaddr":
	default:
		return nil
	}
	address, _, _ := strings.Cut(params["ip"], "/")
	if node := nodes[address]; node != "" {
		return []Finding{{"ip",
			"is " + address + ", the static address of node " + node + "; the cluster would remove it from that node"}}
	}
	return nil
}
