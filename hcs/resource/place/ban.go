package place

import (
	"context"
	"slices"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/hcs/complete"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/hcs/verb"
)

// Ban is "resource ban".
func Ban(s *session.Session) *cobra.Command {
	w := wish{ban: true}
	var options *pflag.FlagSet
	return verb.New(verb.Verb{
		Use: "ban ID [NODE]", Short: "Keep a resource off a node", Min: 1, Max: 2, Complete: complete.Each(complete.Resources(s), complete.Nodes(s)), Named: []string{"lifetime"},
		Long: "Without NODE the resource is banned from the node on which it runs. The ban lasts until hcs resource clear, or for --lifetime.",
		Flags: func(f *pflag.FlagSet) {
			options = f
			f.BoolVar(&w.promoted, "promoted", false, "only keep it from being promoted there")
			verb.Older(f, "promoted", "master")
			verb.Span(f, &w.lifetime, "lifetime", "how long the ban lasts, such as 30m or 2h; the default is forever")
			verb.Wait(s, f)
		},
		Run: func(ctx context.Context, args []string) error {
			if options.Changed("lifetime") && w.lifetime == 0 {
				return session.Fail(api.CodeUsage, "invalid lifetime 0: the ban would expire at once; without a "+
					"lifetime it lasts until hcs resource clear")
			}
			doc, st, err := read(ctx, s)
			if err != nil {
				return err
			}
			w.resource = args[0]
			if len(args) == 2 {
				w.node = args[1]
			}
			if err := checked(doc.Child("configuration"), st, &w); err != nil {
				return err
			}
			if w.node == "" {
				if w.node, err = current(st, w); err != nil {
					return err
				}
				if err := w.resolveReplica(st); err != nil {
					return err
				}
			}
			said := "Banned " + w.resource + " from " + w.node + " until: hcs resource clear " + w.resource
			if w.lifetime > 0 {
				said = "Banned " + w.resource + " from " + w.node + " until " + s.Now().Add(w.lifetime).Format(time.DateTime) + "."
			}
			_, err = s.Change(ctx, said, func(conf *cibxml.Element) (*cibxml.Element, error) { return w.add(conf, s.Now()), nil })
			if err != nil || s.Wait == 0 || s.CIBFile != "" {
				return err
			}
			on, err := location(ctx, s, w)
			switch r := st.Find(w.resource); {
			case err != nil:
				return err
			case slices.Contains(on, w.node):
				return session.Fail(api.CodeError, "%s is banned from %s, but still runs there. Why: hcs explain %s",
					w.resource, w.node, w.resource)
			case len(on) == 0 && r != nil && len(where(r, w.promoted)) > 0:
				return session.Fail(api.CodeError, "%s is banned from %s, and no other node runs it now. Why: hcs explain %s", w.resource, w.node, w.resource)
			}
			return nil
		},
	})
}
