package revision

import (
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/clusterfile/outline"
	"github.com/holdfast-ha/holdfast/internal/redact"
)

// Diff lists the differences between two states, without secrets.
func Diff(before, after State, secrets outline.Secrets) []api.ConfigChange {
	changes := secrets.Diff(pruneUnchanged(before.Doc.Child("configuration"), after.Doc.Child("configuration")))
	if was, is := before.schema(), after.schema(); was != is && was != "" {
		changes = append(changes, outline.Change{Op: outline.Changed, Kind: "CIB",
			Settings: []outline.SettingChange{{Key: "validate-with", Old: was, New: is}}})
	}
	if settings := outline.FileDiff(before.File, after.File); len(settings) > 0 {
		for i, s := range settings {
			settings[i].Old, settings[i].New = redact.Text(s.Old, nil), redact.Text(s.New, nil)
		}
		changes = append(changes, outline.Change{Op: outline.Changed, Kind: "cluster file", Settings: settings})
	}
	list := []api.ConfigChange{}
	for _, c := range changes {
		change := api.ConfigChange{Op: string(c.Op), Kind: c.Kind, ID: c.ID}
		for _, s := range c.Settings {
			change.Settings = append(change.Settings, api.SettingChange(s))
		}
		list = append(list, change)
	}
	return list
}

// pruneUnchanged drops the resources and constraints that two configurations share, so that the cost of describing a
// change does not grow with the cluster.
func pruneUnchanged(before, after *cibxml.Element) (_, _ *cibxml.Element) {
	if before == nil {
		before = cibxml.New("configuration")
	}
	if after == nil {
		after = cibxml.New("configuration")
	}
	for _, name := range []string{"resources", "constraints"} {
		old, now := before.Child(name), after.Child(name)
		if old == nil || now == nil {
			continue
		}
		byID, shared := map[string]*cibxml.Element{}, map[string]bool{}
		for e := range old.Tags() {
			byID[e.ID()] = e
		}
		for e := range now.Tags() {
			shared[e.ID()] = e.Equal(byID[e.ID()])
		}
		prune := func(section *cibxml.Element) *cibxml.Element {
			isShared := func(e *cibxml.Element) bool { return shared[e.ID()] }
			return section.WithChildren(slices.DeleteFunc(slices.Clone(section.Children), isShared))
		}
		before, after = before.WithChild(old, prune(old)), after.WithChild(now, prune(now))
	}
	return before, after
}

// maxChanges bounds the bytes of the changes in a header, because all headers are kept in memory.
const maxChanges = 8 << 10

func truncateChanges(changes []api.ConfigChange) (kept []api.ConfigChange, omitted int) {
	size := 0
	for i, c := range changes {
		size += 64 + len(c.ID)
		for _, s := range c.Settings {
			size += 48 + len(s.Key) + len(s.Old) + len(s.New)
		}
		if size > maxChanges {
			return slices.Clone(changes[:i]), len(changes) - i
		}
	}
	return changes, 0
}

// maxSummary is how many changes Summary names.
const maxSummary = 4

// Summary describes a revision in one line.
func Summary(r api.Revision) string {
	var parts []string
	for _, c := range r.Changes {
		name := strings.TrimSpace(c.Kind + " " + c.ID)
		if c.Op != string(outline.Changed) && c.ID != "" {
			parts = append(parts, c.Op+" "+name)
			continue
		}
		for _, s := range c.Settings {
			if s.New == "" {
				parts = append(parts, fmt.Sprintf("%s: unset %s", name, s.Key))
			} else {
				parts = append(parts, fmt.Sprintf("%s: %s=%s", name, s.Key, s.New))
			}
		}
	}
	if more := max(0, len(parts)-maxSummary) + r.Omitted; more > 0 {
		parts = append(parts[:min(len(parts), maxSummary)], fmt.Sprintf("%d more", more))
	}
	if len(parts) == 0 {
		return "no setting changed"
	}
	return strings.Join(parts, ", ")
}
