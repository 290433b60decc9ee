package session

import (
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/hcs/edit"
	"github.com/holdfast-ha/holdfast/sched/opconf"
)

// unrepeated warns of operations that a change has given an interval although they are run when they are needed. The cluster ignores them,
// and with them their timeouts.
func (s *Session) unrepeated(e *Edited) {
	ignored := func(doc *cibxml.Element) (list []string) {
		doc.Child("configuration").Child("resources").Walk(func(x *cibxml.Element) bool {
			once := []string{"start", "stop", "promote", "demote", "migrate_to", "migrate_from", "reload-agent"}
			if x.IsTag("op") && slices.Contains(once, x.Get("name")) && opconf.Interval(x) != 0 {
				list = append(list, x.ID())
			}
			return true
		})
		return list
	}
	was := ignored(e.Before)
	for _, id := range ignored(e.After) {
		if !slices.Contains(was, id) {
			s.Warn("the operation %s and its timeout are ignored, because only monitors can recur; set interval=0", id)
		}
	}
}

// doubles warns of new resources and tags of which the name differs from that of another one only in capitals: one of them is mistyped.
func (s *Session) doubles(e *Edited) {
	names := func(doc *cibxml.Element) []string {
		conf := doc.Child("configuration")
		list := edit.Resources(conf)
		for t := range conf.Child("tags").Tags("tag") {
			list = append(list, t.ID())
		}
		return list
	}
	was, now := map[string]bool{}, names(e.After)
	for _, id := range names(e.Before) {
		was[id] = true
	}
	for _, id := range now {
		if was[id] {
			continue
		}
		if i := slices.IndexFunc(now, func(x string) bool { return x != id && strings.EqualFold(x, id) }); i >= 0 {
			s.Warn("the new %s differs from the existing %s only in case", id, now[i])
		}
	}
}
