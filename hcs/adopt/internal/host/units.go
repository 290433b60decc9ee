package host

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/internal/charset"
)

// successors are the units of the old stack, with the units that take over their jobs.
var successors = []struct{ old, own string }{
	{"pacemaker.service", "holdfast-crmd.service"},
	{"corosync.service", "holdfast-corosyncd.service"},
	{"corosync-qdevice.service", "holdfast-corosyncd.service"},
	{"sbd.service", "holdfast-sbd.service"},
}

// localUnitDirs have the administrator's units. Packages put theirs into vendorUnitDirs.
var (
	localUnitDirs  = []string{"/etc/systemd/system", "/run/systemd/system", "/usr/local/lib/systemd/system"}
	vendorUnitDirs = []string{"/usr/lib/systemd/system", "/lib/systemd/system"}
)

// stackUnits come with the old stack or its tools, or are Holdfast's own.
var stackUnits = regexp.MustCompile(`^(pacemaker|corosync|sbd|pcsd|crm_mon|booth|dlm|holdfast)([-_@.]|$)`)

// relations are the keys by which a unit starts, stops or waits for another one.
var relations = []string{"After", "Before", "Wants", "Requires", "Requisite", "BindsTo", "PartOf", "Upholds"}

type directive struct{ key, value string }

func isOldUnit(name string) bool {
	return slices.ContainsFunc(successors, func(u struct{ old, own string }) bool { return u.old == name })
}

func (s *surveyor) surveyUnits() {
	var seen []os.FileInfo // /lib may be a link to /usr/lib
	for _, dir := range slices.Concat(localUnitDirs, vendorUnitDirs) {
		info, err := os.Stat(filepath.Join(s.root, dir))
		if err != nil || slices.ContainsFunc(seen, func(d os.FileInfo) bool { return os.SameFile(d, info) }) {
			continue
		}
		seen = append(seen, info)
		for _, unit := range successors {
			s.surveyOverrides(dir, unit.old, unit.own)
		}
		s.surveyDependents(dir)
	}
}

// surveyOverrides reports what changes a unit of the old stack. No setting is copied, because Holdfast splits the
// daemons into other units.
func (s *surveyor) surveyOverrides(dir, old, own string) {
	paths := s.glob(filepath.Join(dir, old+".d", "*.conf"))
	if slices.Contains(localUnitDirs, dir) {
		paths = append(paths, filepath.Join(dir, old))
	}
	for _, path := range paths {
		directives := s.readUnit(path)
		if len(directives) == 0 {
			continue
		}
		advice := "repeat what you still need with: systemctl edit " + own
		if slices.ContainsFunc(directives, func(d directive) bool { return strings.HasPrefix(d.key, "Environment") }) {
			advice = moveVariables + "; " + advice
		}
		if old == "pacemaker.service" || old == "corosync.service" {
			advice += "; delete this file before you install holdfast-commands, whose alias " + old +
				" would pick it up"
		}
		add(&s.ByHand, path, advice, "Holdfast's units do not get these settings: %s", describe(directives))
	}
	for _, kind := range []string{".wants", ".requires"} {
		for _, link := range s.glob(filepath.Join(dir, old+kind, "*")) {
			if unit := filepath.Base(link); !stackUnits.MatchString(unit) {
				add(&s.ByHand, link, "systemctl add-"+kind[1:]+" "+own+" "+unit,
					"%s starts with %s, and will not start with Holdfast", unit, old)
			}
		}
	}
}

// surveyDependents reports other units that name one of the old stack.
func (s *surveyor) surveyDependents(dir string) {
	for _, path := range slices.Concat(s.glob(dir+"/*.*"), s.glob(dir+"/*.d/*.conf")) {
		unit, _, _ := strings.Cut(strings.TrimPrefix(path, dir+"/"), "/")
		if stackUnits.MatchString(unit) || filepath.Base(path) == "50-pacemaker.conf" { // crmd replaces that drop-in
			continue
		}
		var found []string
		for _, d := range s.readUnit(path) {
			for name := range strings.FieldsSeq(d.value) {
				if slices.Contains(relations, d.key) && isOldUnit(name) {
					found = append(found, d.key+"="+name)
				}
			}
		}
		if found != nil {
			add(&s.ByHand, path, "name holdfast.service instead: a requirement stops this unit during the switch, "+
				"and starts the old stack again with it", "it refers to the old stack: %s", joinUnique(found))
		}
	}
}

// readUnit returns the directives of a unit file or drop-in. A masked or unreadable one has none.
func (s *surveyor) readUnit(path string) (directives []directive) {
	path = filepath.Join(s.root, path)
	if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() {
		return nil
	}
	raw, _ := os.ReadFile(path)
	text := strings.NewReplacer("\\\r\n", " ", "\\\n", " ").Replace(charset.Decode(string(raw)))
	for line := range strings.Lines(text) {
		key, value, ok := strings.Cut(strings.TrimSpace(line), "=")
		if ok && !strings.HasPrefix(key, "#") && !strings.HasPrefix(key, ";") {
			directives = append(directives, directive{strings.TrimSpace(key), strings.TrimSpace(value)})
		}
	}
	return directives
}

// environmentWord is one assignment of Environment=, with its quoted parts.
var environmentWord = regexp.MustCompile(`(?:"(?:\\.|[^"\\])*"|'[^']*'|\\.|\S)+`)

// describe lists directives. It leaves out the values that may contain a password.
func describe(directives []directive) string {
	var list []string
	for _, d := range directives {
		switch {
		case d.key == "Environment":
			for _, word := range environmentWord.FindAllString(d.value, -1) {
				if name, _, ok := strings.Cut(word, "="); ok {
					list = append(list, "Environment="+strings.Trim(name, `"'`))
				}
			}
		case d.key == "EnvironmentFile" || slices.Contains(relations, d.key):
			list = append(list, d.key+"="+d.value)
		default:
			list = append(list, d.key)
		}
	}
	return joinUnique(list)
}
