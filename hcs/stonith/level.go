package stonith

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/clusterfile/build"
	"github.com/holdfast-ha/holdfast/hcs/complete"
	"github.com/holdfast-ha/holdfast/hcs/edit"
	"github.com/holdfast-ha/holdfast/hcs/render"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/hcs/verb"
	"github.com/holdfast-ha/holdfast/internal/effective"
)

func level(s *session.Session) *cobra.Command {
	return verb.Default(verb.Noun("level", "Set which fence devices are tried for a node, and in which order",
		"The levels of a node are tried from 1 to 9 until one succeeds. All devices of a level must succeed, as for a node with two power supplies.",
		levelList(s), levelAdd(s), levelRemove(s), levelClear(s), levelVerify(s)), "list")
}

// Level is a fencing level as JSON.
type Level struct {
	ID      string   `json:"id"`
	Target  string   `json:"target"`
	Level   int      `json:"level"`
	Devices []string `json:"devices"`
}

func levels(conf *cibxml.Element) []Level {
	list := []Level{}
	for e := range conf.Child("fencing-topology").Tags("fencing-level") {
		l := Level{ID: e.ID(), Target: e.Get("target"), Devices: strings.Split(e.Get("devices"), ",")}
		l.Level, _ = strconv.Atoi(e.Get("index")) // the schema wants a number
		if p := e.Get("target-pattern"); p != "" {
			l.Target = "regexp%" + p
		}
		if a := e.Get("target-attribute"); a != "" {
			l.Target = "attrib%" + a + "=" + e.Get("target-value")
		}
		list = append(list, l)
	}
	slices.SortStableFunc(list, func(a, b Level) int {
		if c := strings.Compare(a.Target, b.Target); c != 0 {
			return c
		}
		return a.Level - b.Level
	})
	return list
}

func levelList(s *session.Session) *cobra.Command {
	return verb.New(verb.Verb{
		Use: "list", Aliases: []string{"config"}, Short: "List the fencing levels", Min: 0, Max: 0,
		Run: func(ctx context.Context, _ []string) error {
			doc, err := s.Document(ctx)
			if err != nil {
				return err
			}
			list := levels(doc.Child("configuration"))
			if s.JSON {
				return s.PrintJSON(list)
			}
			if len(list) == 0 {
				s.Say("There are no levels: any device that can fence a node is used.")
				return nil
			}
			t := render.NewTable(s, "target", "level", "devices")
			for _, l := range list {
				t.Text(l.Target, strconv.Itoa(l.Level), strings.Join(l.Devices, ", "))
			}
			t.Write(s.Out)
			return nil
		},
	})
}

// plain takes away the mark that pcs knows for a node's name: node%NODE or %NODE.
func plain(target string) string {
	return strings.TrimPrefix(strings.TrimPrefix(target, "node%"), "%")
}

// target reads NODE, regexp%PATTERN or attrib%NAME=VALUE.
func target(conf *cibxml.Element, text string) (build.FencingLevel, error) {
	if p, ok := strings.CutPrefix(text, "regexp%"); ok {
		if _, err := regexp.Compile(p); err != nil {
			return build.FencingLevel{}, session.Fail(api.CodeUsage,
				"invalid regular expression %q: it would match no node", p)
		}
		return build.FencingLevel{Pattern: p}, nil
	}
	if a, ok := strings.CutPrefix(text, "attrib%"); ok {
		name, value, ok := strings.Cut(a, "=")
		if !ok {
			return build.FencingLevel{}, session.Fail(api.CodeUsage, "%q is not attrib%%NAME=VALUE", text)
		}
		return build.FencingLevel{Attribute: name, Value: value}, nil
	}
	_, err := edit.Node(conf, text)
	return build.FencingLevel{Target: edit.NodeName(conf, text)}, err
}

// sameTarget compares targets as fencing does, for which capitals do not matter in the name of a node.
func sameTarget(a, b string) bool {
	return a == b || !strings.Contains(a+b, "%") && strings.EqualFold(a, b)
}

// marked reports whether a node has an attribute with that value.
func marked(config *effective.Config, name, value string) bool {
	for n := range config.Section("nodes").Tags("node") {
		if v, set := config.Attributes(n, "instance_attributes").Lookup(name); set && v == value {
			return true
		}
	}
	return false
}

// missing is an error, unless it only says that something does not exist and that is allowed.
func missing(err error, allowed bool) error {
	if allowed && session.Code(err) == api.CodeNoSuchObject {
		return nil
	}
	return err
}

func index(text string) (int, error) {
	n, err := strconv.Atoi(text)
	if err != nil || n < 1 || n > 9 {
		return 0, session.Fail(api.CodeUsage, "invalid level %q: use a number from 1 to 9", text)
	}
	return n, nil
}

func levelAdd(s *session.Session) *cobra.Command {
	force := false
	return verb.New(verb.Verb{
		Use: "add LEVEL TARGET DEVICE...", Short: "Add a fencing level", Min: 3, Max: -1,
		Complete: complete.Each(complete.Fixed("1", "2", "3"), complete.Nodes(s), complete.Devices(s)),
		Long:     "TARGET is a node, a regular expression for nodes (regexp%PATTERN) or a node attribute (attrib%NAME=VALUE).",
		Examples: "  hcs stonith level add 1 n1 power-n1\n  hcs stonith level add 2 n1 pdu-a pdu-b",
		Flags: func(f *pflag.FlagSet) {
			f.BoolVar(&force, "force", false, "add it even if the nodes or devices do not exist yet")
		},
		Run: func(ctx context.Context, args []string) error {
			n, err := index(args[0])
			if err != nil {
				return err
			}
			args[1] = plain(args[1])
			id := ""
			if i := slices.IndexFunc(args, func(w string) bool { return strings.HasPrefix(w, "id=") }); i > 2 { // pcs writes it
				id, args = args[i][len("id="):], slices.Delete(slices.Clone(args), i, i+1)
			}
			list := strings.FieldsFunc(strings.Join(args[2:], ","), func(r rune) bool { return r == ',' })
			for i, d := range list {
				if slices.Contains(list[:i], d) {
					return session.Fail(api.CodeUsage, "%s is given twice", d)
				}
			}
			said := fmt.Sprintf("Level %d of %s is %s.", n, args[1], strings.Join(list, ", "))
			e, err := s.Change(ctx, said, func(conf *cibxml.Element) (*cibxml.Element, error) {
				l, err := target(conf, args[1])
				if missing(err, force) != nil {
					return nil, err
				}
				for _, old := range levels(conf) {
					if old.Level == n && sameTarget(old.Target, args[1]) {
						return nil, session.Fail(api.CodeExists, "%s already has a level %d (%s); remove it first",
							args[1], n, strings.Join(old.Devices, ", "))
					}
				}
				for _, d := range list {
					e, err := edit.Resource(conf, d)
					if missing(err, force) != nil {
						return nil, err
					}
					if e != nil && !effective.NewUndated(conf).Resource(e.ID()).IsFenceDevice() {
						return nil, session.Fail(api.CodeUsage, "%s is not a fence device", d)
					}
				}
				if id != "" {
					if err := edit.FreeID(conf, id); err != nil {
						return nil, err
					}
				}
				l.ID, l.Index, l.Devices = id, n, list
				return edit.Append(conf, "fencing-topology", l.Element(build.NewIDs(conf))), nil
			})
			if err != nil {
				return err
			}
			was := verify(e.Before.Child("configuration"))
			for _, wrong := range verify(e.After.Child("configuration")) {
				if !slices.Contains(was, wrong) {
					s.Warn("%s", wrong)
				}
			}
			if a, ok := strings.CutPrefix(args[1], "attrib%"); ok {
				if name, value, _ := strings.Cut(a, "="); !marked(effective.New(e.After, s.Now()), name, value) {
					s.Warn("no node has the attribute %s, so the level applies to no node", a)
				}
			}
			return nil
		},
	})
}
