package stonith

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/hcs/complete"
	"github.com/holdfast-ha/holdfast/hcs/edit"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/hcs/verb"
	"github.com/holdfast-ha/holdfast/internal/effective"
)

// which are the levels that somebody means: by number, target and devices, as far as they are given.
type which struct {
	level   int
	target  string
	devices []string
	older   bool // written without the words target and stonith: the target may be a device
}

func (w which) fits(l Level) bool {
	if w.level != 0 && l.Level != w.level {
		return false
	}
	if w.older && slices.Equal(l.Devices, append(strings.Split(w.target, ","), w.devices...)) {
		return true
	}
	return (w.target == "" || sameTarget(l.Target, w.target)) && (len(w.devices) == 0 || slices.Equal(l.Devices, w.devices))
}

// read reads [target] TARGET and stonith DEVICE..., either of which may be missing. Scripts for older pcs leave the keywords out.
func (w *which) read(words []string) error {
	w.older = len(words) > 0 && words[0] != "target" && !slices.Contains(words, "stonith")
	if w.older {
		w.target = plain(words[0])
		if len(words) > 1 {
			w.devices = strings.Split(strings.Join(words[1:], ","), ",")
		}
		return nil
	}
	for i, word := range words {
		switch {
		case word == "stonith":
			if w.devices = words[i+1:]; len(w.devices) == 0 {
				return session.Fail(api.CodeUsage, "a fence device is missing after the word \"stonith\"")
			}
			return nil
		case word == "target" && i == 0:
			if len(words) == 1 || words[1] == "stonith" {
				return session.Fail(api.CodeUsage, "a node is missing after the word \"target\"")
			}
		case w.target != "":
			return session.Fail(api.CodeUsage, "unexpected %q; put devices after the word \"stonith\"", word)
		default:
			w.target = plain(word)
		}
	}
	return nil
}

// String says what is meant, for an error.
func (w which) String() string {
	s := "fencing level"
	if w.level > 0 {
		s += fmt.Sprint(" ", w.level)
	}
	if w.target != "" {
		s += " of " + w.target
	}
	if len(w.devices) > 0 {
		s += " with exactly " + strings.Join(w.devices, ", ")
	}
	return s
}

// removeLevels removes the levels that are meant.
func removeLevels(ctx context.Context, s *session.Session, w which) error {
	doc, err := s.Document(ctx)
	if err != nil {
		return err
	}
	var gone []string
	for _, l := range levels(doc.Child("configuration")) {
		if w.fits(l) {
			gone = append(gone, fmt.Sprintf("level %d of %s", l.Level, l.Target))
		}
	}
	if len(gone) == 0 {
		return session.Fail(api.CodeNoSuchObject, "there is no %s", w)
	}
	_, err = s.Change(ctx, "Removed "+strings.Join(gone, ", ")+".", func(conf *cibxml.Element) (*cibxml.Element, error) {
		for _, l := range levels(conf) {
			if !w.fits(l) {
				continue
			}
			next, err := edit.RemoveByID(conf, "fencing-topology", l.ID)
			if err != nil {
				return nil, err
			}
			conf = next
		}
		return conf, nil
	})
	return err
}

func levelRemove(s *session.Session) *cobra.Command {
	return verb.New(verb.Verb{
		Use: "remove LEVEL [TARGET] [stonith DEVICE...]", Aliases: []string{"delete"}, Short: "Remove a fencing level", Min: 1, Max: -1,
		Complete: complete.Each(complete.Fixed("1", "2", "3"), complete.Nodes(s)),
		Long: "Without TARGET, the level is removed for all targets. With devices, it is removed only where it " +
			"consists of exactly those devices.",
		Run: func(ctx context.Context, args []string) error {
			n, err := index(args[0])
			if err != nil {
				return err
			}
			w := which{level: n}
			if err := w.read(args[1:]); err != nil {
				return err
			}
			return removeLevels(ctx, s, w)
		},
	})
}

func levelClear(s *session.Session) *cobra.Command {
	return verb.New(verb.Verb{
		Use: "clear [TARGET] [stonith DEVICE...]", Short: "Remove all fencing levels, or those of a target or of devices", Min: 0, Max: -1,
		Complete: complete.First(complete.Nodes(s)),
		Long:     "Without levels any device that can fence a node is used.",
		Run: func(ctx context.Context, args []string) error {
			var w which
			if err := w.read(args); err != nil {
				return err
			}
			err := removeLevels(ctx, s, w)
			if len(args) == 0 && session.Code(err) == api.CodeNoSuchObject { // which is what was asked for
				s.Say("There are no fencing levels.")
				return nil
			}
			return err
		},
	})
}

func levelVerify(s *session.Session) *cobra.Command {
	return verb.New(verb.Verb{
		Use: "verify", Short: "Check that the nodes and devices of all fencing levels exist", Min: 0, Max: 0,
		Run: func(ctx context.Context, _ []string) error {
			doc, err := s.Document(ctx)
			if err != nil {
				return err
			}
			wrong := verify(doc.Child("configuration"))
			if s.JSON {
				if err := s.PrintJSON(wrong); err != nil {
					return err
				}
			}
			if len(wrong) > 0 {
				return session.Fail(api.CodeError, "%s", strings.Join(wrong, "\n"))
			}
			if !s.JSON {
				s.Say("All nodes and devices of the fencing levels exist.")
			}
			return nil
		},
	})
}

// verify names what levels refer to and does not exist.
func verify(conf *cibxml.Element) []string {
	config := effective.NewUndated(conf)
	wrong := []string{}
	nodes := edit.AllNodes(conf)
	for _, l := range levels(conf) {
		note := func(format string, args ...any) {
			wrong = append(wrong, fmt.Sprintf("level %d of %s: ", l.Level, l.Target)+fmt.Sprintf(format, args...))
		}
		pattern, byPattern := strings.CutPrefix(l.Target, "regexp%")
		switch re, err := regexp.Compile(pattern); {
		case byPattern && err != nil:
			note("invalid pattern: %v", err)
		case byPattern && !slices.ContainsFunc(nodes, re.MatchString):
			note("no node name matches")
		case !byPattern && !strings.HasPrefix(l.Target, "attrib%") && !slices.ContainsFunc(nodes, func(n string) bool { return sameTarget(n, l.Target) }):
			note("there is no such node")
		}
		for _, d := range l.Devices {
			if !config.Resource(d).IsFenceDevice() {
				note("there is no fence device %s", d)
			}
		}
	}
	return wrong
}
