package host

import (
	"context"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/hcs/internal/hostpkg"
	"github.com/holdfast-ha/holdfast/internal/effective"
	"github.com/holdfast-ha/holdfast/internal/paths"
)

// provided are the Provides of holdfast-commands, with their versions. It removes the packages of these names.
var provided = map[string]string{
	"pacemaker": "3.0.2", "pacemaker-cli": "3.0.2", "pacemaker-cli-utils": "3.0.2", "pcmk-cluster-manager": "3.0.2",
	"corosync": "3.1.9", "corosync-qdevice": "3.0.3", "sbd": "1.5.2",
}

// protected are the packages that the apt configuration of holdfast excludes from autoremove.
var protected = regexp.MustCompile(`^(pacemaker-common|pacemaker-resource-agents|python3-pacemaker|` +
	`resource-agents.*|fence-agents.*|cluster-glue)$`)

// keptDir has the copies that the script keep-agents makes of agents outside the OCF root.
const keptDir = "/usr/lib/holdfast/kept"

const ocfAgents = "/usr/lib/ocf/resource.d"

func (s *surveyor) surveyPackages(ctx context.Context, config *effective.Config) {
	installed, err := hostpkg.ListInstalled(ctx, s.root)
	if err != nil {
		add(&s.ByHand, "packages", "check what the installation of holdfast-commands removes", "%v", err)
		return
	}
	byName := map[string]hostpkg.Package{}
	for _, p := range installed {
		byName[p.Name] = p
	}
	s.surveyAgents(config, byName, s.surveyReverseDependencies(byName))
	if _, ok := byName["sbd"]; ok && config.Options().HaveWatchdog && s.exists("/etc/default/sbd") {
		add(&s.ByHand, "/etc/default/sbd", "do not purge the package sbd, or restore this file afterwards",
			"Holdfast's sbd watcher reads this file, which belongs to the package sbd")
	}
}

// surveyReverseDependencies reports the packages that depend on a replaced one, and returns those that go with it.
func (s *surveyor) surveyReverseDependencies(installed map[string]hostpkg.Package) (removed []string) {
	baseName := func(d hostpkg.Dependency) string { // without rpm's architecture, as in pacemaker(x86-64)
		name, _, _ := strings.Cut(d.Name, "(")
		return name
	}
	isReplaced := func(d hostpkg.Dependency) bool { return provided[baseName(d)] != "" }
	staysMet := func(d hostpkg.Dependency) bool {
		if isReplaced(d) {
			return provided[d.Name] != "" && d.Accepts(provided[d.Name])
		}
		_, ok := installed[d.Name]
		return ok
	}
	var staying []string
	for _, name := range slices.Sorted(maps.Keys(installed)) {
		if provided[name] != "" {
			continue
		}
		var unmet []string
		affected := false
		for _, alternatives := range installed[name].Depends {
			if i := slices.IndexFunc(alternatives, isReplaced); i >= 0 {
				if affected = true; !slices.ContainsFunc(alternatives, staysMet) {
					unmet = append(unmet, alternatives[i].String())
				}
			}
		}
		if unmet != nil {
			removed = append(removed, name)
			add(&s.ByHand, "package "+name, "if you need it, relax that dependency or keep Pacemaker installed",
				"installing holdfast-commands would remove it, because it depends on %s", joinUnique(unmet))
		} else if affected {
			staying = append(staying, name)
		}
	}
	if staying != nil {
		add(&s.Same, "packages", "", "holdfast-commands meets the dependencies of %s", joinUnique(staying))
	}
	return removed
}

// surveyAgents reports the agents in use whose packages may disappear.
func (s *surveyor) surveyAgents(config *effective.Config, installed map[string]hostpkg.Package, removed []string) {
	files := slices.DeleteFunc(listAgentFiles(config), func(path string) bool { return !s.exists(path) })
	owners := hostpkg.FindOwners(s.root, files)
	var staying []string
	for _, path := range files {
		owner, _, _ := strings.Cut(owners[path], ":") // without the architecture
		switch {
		case owner == "":
		case provided[owner] != "" && s.outlivesItsPackage(path):
			add(&s.Same, path, "", "Holdfast keeps this agent when it replaces the package %s", owner)
		case provided[owner] != "" || slices.Contains(removed, owner):
			add(&s.ByHand, path, "save a copy and put it back afterwards, in maintenance mode; or use another agent",
				"this agent is in use, and installing holdfast-commands would remove its package %s", owner)
		case installed[owner].Automatic && !protected.MatchString(owner):
			add(&s.ByHand, path, "apt-mark manual "+owner,
				"this agent is in use, and apt autoremove may remove its package %s", owner)
		default:
			staying = append(staying, owner)
		}
	}
	if staying != nil {
		add(&s.Same, "packages", "", "the agents in use stay installed: %s", joinUnique(staying))
	}
}

// outlivesItsPackage reports whether Holdfast ships the agent, or has made a copy of it.
func (s *surveyor) outlivesItsPackage(path string) bool {
	if agent, ok := strings.CutPrefix(path, ocfAgents); ok {
		return agent == "/pacemaker/remote" || agent == "/pacemaker/controld" || s.exists(paths.FallbackAgents+agent)
	}
	return s.exists(keptDir + path)
}

func (s *surveyor) exists(path string) bool {
	_, err := os.Lstat(filepath.Join(s.root, path))
	return err == nil
}

// listAgentFiles returns where the resource, fence and alert agents of a configuration can be.
func listAgentFiles(config *effective.Config) []string {
	var files []string
	for _, r := range config.Primitives() {
		switch a := r.Agent; a.Class {
		case "ocf":
			files = append(files, filepath.Join(ocfAgents, a.Provider, a.Type))
		case "stonith":
			files = append(files, filepath.Join("/usr/sbin", a.Type), filepath.Join("/usr/lib/stonith/plugins", a.Type),
				filepath.Join("/usr/lib64/stonith/plugins", a.Type))
		case "lsb", "service":
			files = append(files, filepath.Join("/etc/init.d", a.Type))
		}
	}
	for alert := range config.Section("alerts").Tags("alert") {
		if path := alert.Get("path"); filepath.IsAbs(path) {
			files = append(files, path)
		}
	}
	slices.Sort(files)
	return slices.Compact(files)
}
