package incident

import (
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/api"
)

// particular are troubles of one process, cgroup or disk. They explain the failure of a resource only if it was that
// process, or that disk, at that time; any other resource on the node fails for reasons of its own.
var particular = []string{"memory.kmem-leak", "memory.exhaustion", "memory.cgroup-oom", "oom.kill", "disk.damaged",
	"disk.nearly-full", "agents.shortage"}

// words are what an agent says when the trouble is its own.
var words = map[string][]string{
	"memory.kmem-leak":  {"allocate memory", "out of memory"},
	"memory.exhaustion": {"allocate memory", "out of memory"},
	"memory.cgroup-oom": {"out of memory", "killed"},
	"oom.kill":          {"out of memory", "killed"},
	"disk.damaged":      {"input/output error", "i/o error", "read-only file system"},
	"disk.nearly-full":  {"no space left", "disk full", "quota exceeded"},
	"agents.shortage": {"temporarily unavailable", "fork", "new os thread", "allocate memory", "out of memory",
		"too many open files"},
}

// explains reports whether a particular trouble is about the failure of a resource.
func explains(s sign, failed *api.IncidentEvidence, in *api.Incident) bool {
	if !slices.Contains(particular, s.name) {
		return false
	}
	said := strings.ToLower(failed.Text)
	for _, line := range wrote(failed) {
		said += "\n" + strings.ToLower(line)
	}
	inWords := slices.ContainsFunc(words[s.name], func(w string) bool { return strings.Contains(said, w) })
	switch s.name {
	case "memory.kmem-leak", "memory.exhaustion", "agents.shortage":
		return inWords
	case "disk.damaged", "disk.nearly-full":
		// The agent names the disk, or complains of one while no other is in trouble.
		return names(said, s.subject) || inWords && !otherDisk(in, s)
	}
	// A process that was killed is missed by the next monitor at the latest.
	if since := time.Duration(failed.At-s.latest) * time.Millisecond; since < -slack || since > interval(failed.Text)+slack {
		return false
	}
	return inWords || victim(s, in.Subject)
}

// slack is how much later than its interval a monitor may have its answer.
const slack = 20 * time.Second

// interval is that of the operation at the beginning of a text: db_monitor_10000.
func interval(text string) time.Duration {
	op, _, _ := strings.Cut(text, " ")
	ms, _ := strconv.Atoi(op[strings.LastIndexByte(op, '_')+1:]) // 0 where there is none
	return time.Duration(ms) * time.Millisecond
}

// names reports whether a text names a disk by its path or device. The root is in every path.
func names(text, disk string) bool {
	disk = strings.ToLower(strings.TrimPrefix(disk, "device "))
	return len(disk) > 1 && strings.Contains(text, disk)
}

// otherDisk reports whether another disk of the node is in trouble too.
func otherDisk(in *api.Incident, s sign) bool {
	return slices.ContainsFunc(in.Evidence, func(e api.IncidentEvidence) bool {
		return e.Alarm != nil && e.Alarm.Node == s.node && strings.HasPrefix(e.Alarm.Name, "disk.") && e.Alarm.Subject != s.subject
	})
}

// killed finds the process or cgroup in the summary of a kill.
var killed = regexp.MustCompile(`(?:process|cgroup) (\S+)`)

// victim reports whether a kill hit a process or cgroup that is called like the resource: mysqld for mysql-master.
func victim(s sign, resource string) bool {
	text := s.subject
	for _, m := range killed.FindAllStringSubmatch(s.text, -1) {
		text += " " + m[1]
	}
	split := func(s string) []string {
		return strings.FieldsFunc(strings.ToLower(s), func(c rune) bool { return !(c >= 'a' && c <= 'z') })
	}
	for _, own := range split(resource) {
		for _, other := range split(text) {
			if own == other || len(own) > 3 && strings.HasPrefix(other, own) || len(other) > 3 && strings.HasPrefix(own, other) {
				return true
			}
		}
	}
	return false
}

// wrote are the lines that the agent of a failed operation wrote.
func wrote(e *api.IncidentEvidence) []string {
	var lines []string
	for _, f := range e.Facts {
		if f.Name == agentWrote {
			lines = append(lines, agentWrote+": "+f.Value)
		}
	}
	return lines
}
