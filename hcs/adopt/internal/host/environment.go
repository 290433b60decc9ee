package host

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/internal/envfile"
)

// moveVariables is the advice for variables that would not reach the agents.
const moveVariables = "put the variables that agents need into /etc/default/holdfast"

// setByCRMD are variables that crmd sets for resource agents, whatever its own environment has.
var setByCRMD = []string{"LC_ALL", "HA_SBIN_DIR", "HA_RSCTMP"}

func noEnvironment(string) string { return "" }

func (s *surveyor) surveyEnvironment() {
	for _, path := range envfile.PacemakerFiles {
		s.surveyPacemakerFile(path)
	}
	for _, dir := range []string{"/etc/default/", "/etc/sysconfig/"} {
		for _, path := range []string{dir + "corosync", dir + "corosync-qdevice"} {
			if names := s.listNames(path, func(v envfile.Variable) bool { return v.Value != "" }); names != "" {
				add(&s.Differs, path, "set what you still need in the cluster file: man cluster.toml",
					"Holdfast does not read this file, which sets %s", names)
			}
		}
		// Pacemaker's unit also gives the agents sbd's file.
		isForeign := func(v envfile.Variable) bool { return !strings.HasPrefix(v.Name, "SBD_") }
		if names := s.listNames(dir+"sbd", isForeign); names != "" {
			add(&s.ByHand, dir+"sbd", moveVariables, "agents will no longer get %s from this file", names)
		}
	}
	for _, path := range s.glob("/etc/corosync/uidgid.d/*") {
		add(&s.Differs, path, "list its users and groups in [cpg] of the cluster file",
			"Holdfast does not read who may use Corosync's libraries from this file")
	}
}

func (s *surveyor) listNames(path string, selects func(envfile.Variable) bool) string {
	variables, _ := envfile.Read(s.root, path, noEnvironment) // systemd has skipped the bad lines too
	var names []string
	for _, v := range variables {
		if selects(v) {
			names = append(names, v.Name)
		}
	}
	return joinUnique(names)
}

func (s *surveyor) surveyPacemakerFile(path string) {
	variables, problems := envfile.Read(s.root, path, noEnvironment)
	for _, err := range problems {
		add(&s.ByHand, "environment", "correct it, or agents will lack its variables", "%v", err)
	}
	var passed, exported, ignored, withheld []string
	for _, v := range variables {
		switch {
		case v.Name == "VALGRIND_OPTS": // the distributions set it, and it matters only with PCMK_valgrind_enabled
		case v.Name == "PCMK_node_start_state":
			s.reportStartState(fmt.Sprintf("%s:%d", path, v.Line), v.Value)
		case strings.HasPrefix(v.Name, "PCMK_"):
			ignored = append(ignored, v.Name)
		case strings.HasPrefix(v.Name, "OCF_") || slices.Contains(setByCRMD, v.Name) || envfile.IsReserved(v.Name):
			withheld = append(withheld, v.Name)
		case v.Exported:
			exported = append(exported, v.Name)
		default:
			passed = append(passed, v.Name)
		}
	}
	if passed != nil {
		add(&s.Same, path, "", "resource, fence and alert agents keep %s", joinUnique(passed))
	}
	if exported != nil {
		add(&s.Differs, path, "remove the lines that agents must not get",
			"agents will get %s; Pacemaker's unit ignores lines that begin with export", joinUnique(exported))
	}
	if withheld != nil {
		add(&s.Differs, path, "use parameters of the resources instead",
			"resource agents will not get %s from this file", joinUnique(withheld))
	}
	if ignored != nil {
		add(&s.Differs, path, "Holdfast logs to the journal, and has its settings in the cluster file",
			"Pacemaker's own settings have no effect on Holdfast: %s", joinUnique(ignored))
	}
}

func (s *surveyor) reportStartState(subject, state string) {
	switch state = strings.ToLower(state); state {
	case "", "default":
	case "standby", "online":
		add(&s.ByHand, subject, "to keep resources off a node that returns, run hcs cluster disable on it, and "+
			"hcs node standby before you start it",
			"PCMK_node_start_state=%s has no effect: a node joins in the state that it had before", state)
	default:
		add(&s.Differs, subject, "", "PCMK_node_start_state has no effect")
	}
}

// glob returns the matches below the root, as paths of the surveyed system.
func (s *surveyor) glob(pattern string) []string {
	paths, _ := filepath.Glob(filepath.Join(s.root, pattern)) // the patterns are valid
	for i, path := range paths {
		paths[i] = filepath.Join("/", strings.TrimPrefix(path, s.root))
	}
	return paths
}
