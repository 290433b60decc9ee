package define

import (
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"github.com/holdfast-ha/holdfast/cib/metadata"
	"github.com/holdfast-ha/holdfast/clusterfile/build"
	"github.com/holdfast-ha/holdfast/clusterfile/option"
)

// place takes the group out of the words of create. pcs 0.12 has it there: group ID [before|after MEMBER].
func (o *createOptions) place(words []string) []string {
	at := slices.Index(words, "group")
	if at < 0 || at+1 == len(words) || o.group != "" {
		return words
	}
	o.group = words[at+1]
	rest := words[at+2:]
	if len(rest) > 1 && rest[0] == "before" {
		o.before, rest = rest[1], rest[2:]
	} else if len(rest) > 1 && rest[0] == "after" {
		o.after, rest = rest[1], rest[2:]
	}
	return slices.Concat(words[:at], rest)
}

// older is the clone that the options --clone and --master of pcs 0.9 ask for. All meta attributes are the clone's then.
func (o createOptions) older(id string) clonePart {
	if o.master {
		return clonePart{on: true, id: id + "-master", meta: []build.Pair{{Name: "promotable", Value: "true"}}}
	}
	return clonePart{on: o.clone}
}

// positionalFlag is a flag that records how many operands precede it.
type positionalFlag struct {
	pflag.Value
	flags *pflag.FlagSet
	at    *int
}

func (f positionalFlag) Set(text string) error {
	*f.at = f.flags.NArg()
	return f.Value.Set(text)
}

// moveCloneOptions turns the options of a clone that directly follow --clone or --master into meta attributes.
// Parameters of the agent stay where they are. a is nil for an unknown agent.
func (o createOptions) moveCloneOptions(args []string, a *metadata.Agent) []string {
	if !o.clone && !o.master || o.cloneAt < 2 {
		return args
	}
	kept, rest, meta := slices.Clone(args[:o.cloneAt]), args[o.cloneAt:], []string{"meta"}
	for ; len(rest) > 0 && strings.Contains(rest[0], "="); rest = rest[1:] {
		name, _, _ := strings.Cut(rest[0], "=")
		isParam := a != nil && slices.ContainsFunc(a.Params, func(p metadata.Param) bool { return p.Name == name })
		if option.Clone.Find(name) != nil && !isParam {
			meta = append(meta, rest[0])
		} else {
			kept = append(kept, rest[0])
		}
	}
	if len(meta) == 1 {
		return args
	}
	return slices.Concat(kept, rest, meta)
}
