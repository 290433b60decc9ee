package define

import (
	"context"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/clusterfile/build"
	"github.com/holdfast-ha/holdfast/clusterfile/option"
	"github.com/holdfast-ha/holdfast/clusterfile/outline"
	"github.com/holdfast-ha/holdfast/hcs/complete"
	"github.com/holdfast-ha/holdfast/hcs/edit"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/hcs/verb"
)

// Bundle is "resource bundle".
func Bundle(s *session.Session) *cobra.Command {
	return verb.Noun("bundle", "Create and change bundles of containers",
		`A bundle runs replicas of a container, each with its own address, ports and storage. To run a resource in
them: hcs resource create ID AGENT bundle BUNDLE. The other resource commands take a bundle's id too.`,
		createBundle(s), updateBundle(s), resetBundle(s))
}

const bundleOperands = "[network NAME=VALUE...] [port-map NAME=VALUE...]... [storage-map NAME=VALUE...]... " +
	"[meta NAME=VALUE...]"

// bundleFlags are the options of the bundle commands.
type bundleFlags struct{ disabled, force bool }

func (o *bundleFlags) register(s *session.Session, withDisabled bool) func(f *pflag.FlagSet) {
	return func(f *pflag.FlagSet) {
		if withDisabled {
			f.BoolVar(&o.disabled, "disabled", false, "do not start it yet (target-role=Stopped)")
		}
		f.BoolVar(&o.force, "force", false,
			"accept unknown meta attributes, and a resource in containers that the cluster cannot reach")
		verb.Wait(s, f)
	}
}

func createBundle(s *session.Session) *cobra.Command {
	var o bundleFlags
	return verb.New(verb.Verb{
		Use:   "create ID container podman|docker image=IMAGE [NAME=VALUE]... " + bundleOperands,
		Short: "Create a bundle", Min: 3, Max: -1, Flags: o.register(s, true),
		Long: "The options are:\n\n" + listBundleOptions() + `
A bundle that is to run a resource needs ip-range-start or control-port. Its image needs no cluster software.`,
		Examples: `  # three containers with the addresses 10.0.0.200 to 10.0.0.202
  hcs resource bundle create web container podman image=localhost/web:1 replicas=3 network ip-range-start=10.0.0.200`,
		Run: func(ctx context.Context, args []string) error {
			if args[1] != "container" || !slices.Contains(option.ContainerRuntimes, args[2]) {
				return session.Fail(api.CodeUsage, "invalid bundle %s: its id must be followed by "+
					"\"container podman\" or \"container docker\"", args[0])
			}
			b, err := o.readNew(s, args[0], slices.Concat(args[1:2], args[3:]))
			if err != nil {
				return err
			}
			b.Runtime = args[2]
			_, err = s.Change(ctx, "Created bundle "+b.ID+".", func(conf *cibxml.Element) (*cibxml.Element, error) {
				return edit.CreateBundle(conf, b)
			})
			return err
		},
	})
}

func listBundleOptions() string {
	var b strings.Builder
	for _, keyword := range []string{"container", "network", "port-map", "storage-map"} {
		b.WriteString("  " + keyword + ": " + strings.Join(bundleTables[keyword].Names(), ", ") + "\n")
	}
	return b.String()
}

func resetBundle(s *session.Session) *cobra.Command {
	var o bundleFlags
	return verb.New(verb.Verb{
		Use:   "reset ID container image=IMAGE [NAME=VALUE]... " + bundleOperands,
		Short: "Replace all options of a bundle", Min: 2, Max: -1, Flags: o.register(s, true),
		Complete: complete.First(complete.Found(s, listBundles)),
		Long:     "The options are those of create. The bundle keeps its container runtime and its resource.",
		Run: func(ctx context.Context, args []string) error {
			b, err := o.readNew(s, args[0], args[1:])
			if err != nil {
				return err
			}
			return o.change(ctx, s, b.ID, func(conf *cibxml.Element) (*cibxml.Element, error) {
				return edit.ResetBundle(conf, b)
			})
		},
	})
}

func updateBundle(s *session.Session) *cobra.Command {
	var o bundleFlags
	return verb.New(verb.Verb{
		Use: "update ID [container NAME=VALUE...] [network NAME=VALUE...] " +
			"[port-map|storage-map add NAME=VALUE...]... [port-map|storage-map remove ID...]... [meta NAME=VALUE...]",
		Short: "Change options of a bundle", Min: 2, Max: -1, Flags: o.register(s, false),
		Complete: complete.First(complete.Found(s, listBundles)),
		Long: `The options are those of create. An empty value (NAME=) removes an option. Most changes restart the
containers. hcs resource config --json shows the ids of the mappings, and hcs resource update changes the resource in
the bundle.`,
		Examples: `  hcs resource bundle update web container image=localhost/web:2 port-map remove web-port-map-80`,
		Run: func(ctx context.Context, args []string) error {
			u, err := o.read(s, args[0], args[1:], true)
			if err != nil {
				return err
			}
			return o.change(ctx, s, u.ID, func(conf *cibxml.Element) (*cibxml.Element, error) {
				return edit.UpdateBundle(conf, u)
			})
		},
	})
}

func listBundles(conf *cibxml.Element) []string {
	ids := []string{}
	for e := range conf.Child("resources").Tags("bundle") {
		ids = append(ids, e.ID())
	}
	return ids
}

// change edits a bundle, and refuses to cut the cluster off from the resource in it.
func (o *bundleFlags) change(ctx context.Context, s *session.Session, id string,
	apply func(*cibxml.Element) (*cibxml.Element, error)) error {
	_, err := s.Change(ctx, "Changed bundle "+id+".", func(conf *cibxml.Element) (*cibxml.Element, error) {
		next, err := apply(conf)
		if err != nil || !option.IsReachable(edit.Find(conf, id)) {
			return next, err
		}
		return next, checkReachable(s, edit.Find(next, id), o.force)
	})
	return err
}

func checkReachable(s *session.Session, bundle *cibxml.Element, force bool) error {
	p := bundle.Child("primitive")
	if p == nil || option.IsReachable(bundle) {
		return nil
	}
	return refuse(s, []string{"cannot run " + p.ID() + " in the bundle " + bundle.ID() + ": the cluster reaches its " +
		"containers only with the network option control-port or ip-range-start"}, force)
}

// readNew reads the complete options of a bundle.
func (o *bundleFlags) readNew(s *session.Session, id string, words []string) (build.Bundle, error) {
	u, err := o.read(s, id, words, false)
	b := u.Bundle
	b.Container, b.Network, b.Meta = verb.Given(b.Container), verb.Given(b.Network), verb.Given(b.Meta)
	if o.disabled {
		b.Meta = slices.DeleteFunc(b.Meta, func(p build.Pair) bool { return p.Name == "target-role" })
		b.Meta = append(b.Meta, build.Pair{Name: "target-role", Value: "Stopped"})
	}
	return b, err
}

var bundleTables = map[string]option.Table{"container": option.Container, "network": option.BundleNetwork,
	"port-map": option.PortMap, "storage-map": option.StorageMap}

// read reads the words after a bundle's id. In an update, the keyword of a mapping is followed by add or remove.
func (o *bundleFlags) read(s *session.Session, id string, words []string, isUpdate bool) (edit.BundleUpdate, error) {
	u := edit.BundleUpdate{Bundle: build.Bundle{ID: id}}
	sections := verb.Cut(words, "container", "network", "port-map", "storage-map", "meta")
	if stray := sections[0].Words; len(stray) > 0 {
		return u, session.Fail(api.CodeUsage, "invalid operand %q: options follow the word container, network, "+
			"port-map, storage-map or meta", stray[0])
	}
	single := map[string][]string{} // a keyword that is repeated continues its options
	for _, sec := range sections[1:] {
		var err error
		switch sec.Keyword {
		case "port-map":
			err = readMapping(sec, isUpdate, &u.Ports, &u.RemovePorts)
		case "storage-map":
			err = readMapping(sec, isUpdate, &u.Mounts, &u.RemoveMounts)
		default:
			single[sec.Keyword] = append(single[sec.Keyword], sec.Words...)
		}
		if err != nil {
			return u, err
		}
	}
	var err error
	if u.Container, err = readBundleOptions("container", single["container"]); err != nil {
		return u, err
	}
	if u.Network, err = readBundleOptions("network", single["network"]); err != nil {
		return u, err
	}
	if u.Meta, err = verb.Pairs(single["meta"]); err != nil {
		return u, err
	}
	return u, checkMeta(s, option.Clone, verb.Given(u.Meta), o.force)
}

func readMapping(sec verb.Section, isUpdate bool, added *[][]build.Pair, removed *[]string) error {
	words := sec.Words
	if isUpdate {
		if len(words) < 2 || !slices.Contains([]string{"add", "remove", "delete"}, words[0]) {
			return session.Fail(api.CodeUsage, "invalid %s: use \"%[1]s add NAME=VALUE...\" or \"%[1]s remove ID...\"",
				sec.Keyword)
		}
		if words[0] != "add" {
			*removed = append(*removed, words[1:]...)
			return nil
		}
		words = words[1:]
	}
	options, err := readBundleOptions(sec.Keyword, words)
	*added = append(*added, verb.Given(options))
	return err
}

func readBundleOptions(keyword string, words []string) ([]build.Pair, error) {
	options, err := verb.Pairs(words)
	if err != nil {
		return nil, err
	}
	return options, verb.Check(keyword+" option", bundleTables[keyword], options)
}

// cutBundle takes "bundle ID" out of the words of resource create.
func cutBundle(words []string) (rest []string, bundle string) {
	at := slices.Index(words, "bundle")
	if at < 0 || at+1 == len(words) {
		return words, ""
	}
	return slices.Concat(words[:at], words[at+2:]), words[at+1]
}

// placeInBundle puts a new resource into the bundle that resource create names.
func (o *createOptions) placeInBundle(s *session.Session, conf, e *cibxml.Element, bundle string,
	isClone bool) (*cibxml.Element, error) {
	switch {
	case isClone || o.group != "":
		return nil, session.Fail(api.CodeUsage, "a resource in a bundle cannot be a clone or a group member: "+
			"the bundle's options replicas and promoted-max set its instances")
	case e.Get("class") == "stonith" || outline.IsConnection(e):
		return nil, session.Fail(api.CodeUsage, "cannot put %s into a bundle: it runs only on cluster nodes", e.ID())
	}
	next, err := edit.PlaceInBundle(conf, bundle, e)
	if err != nil {
		return nil, err
	}
	return next, checkReachable(s, edit.Find(next, bundle), o.force)
}
