package booth

import (
	"context"
	"net/netip"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/clusterfile/agent"
	"github.com/holdfast-ha/holdfast/clusterfile/build"
	"github.com/holdfast-ha/holdfast/hcs/agents"
	"github.com/holdfast-ha/holdfast/hcs/edit"
	"github.com/holdfast-ha/holdfast/hcs/resource/define"
	"github.com/holdfast-ha/holdfast/hcs/resource/operate"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/hcs/verb"
)

// findSites returns the resources that run boothd with this configuration.
func (b *instance) findSites(conf *cibxml.Element) []cib.BoothSite {
	return slices.DeleteFunc(cib.ListBoothSites(conf),
		func(site cib.BoothSite) bool { return b.dir().Resolve(site.Config) != b.configPath() })
}

// listAddressResources returns the floating addresses in the group of a booth-site resource.
func listAddressResources(site cib.BoothSite) (list []*cibxml.Element) {
	for e := range site.Parent.Tags("primitive") {
		if site.Parent.IsTag("group") && slices.Contains([]string{"IPaddr2", "IPaddr", "vip"}, e.Get("type")) {
			list = append(list, e)
		}
	}
	return list
}

func (b *instance) newCreate() *cobra.Command {
	return b.newVerb(onCIB, "also if an agent is not installed here, or the address is not a site's", verb.Verb{
		Use: "create ip ADDRESS", Short: "Run boothd in this cluster, on the site's floating address", Min: 2, Max: 2,
		Long:     "It creates the group booth-NAME-group with the resources booth-NAME-ip and booth-NAME-service.",
		Examples: "  hcs booth create ip 10.1.0.10",
		Flags:    func(f *pflag.FlagSet) { verb.Wait(b.s, f) },
		Run: func(ctx context.Context, args []string) error {
			if args[0] != "ip" {
				return session.Fail(api.CodeUsage, "invalid operand %q: use %s", args[0], b.spell("create ip ADDRESS"))
			}
			return b.create(ctx, args[1])
		},
	})
}

func (b *instance) create(ctx context.Context, address string) error {
	if err := b.checkSiteAddress(address); err != nil {
		return err
	}
	members := []build.Primitive{
		{ID: "ip", Class: "ocf", Provider: "heartbeat", Type: "IPaddr2",
			Params: []build.Pair{{Name: "ip", Value: address}}},
		{ID: "service", Class: "ocf", Provider: "pacemaker", Type: "booth-site",
			Params: []build.Pair{{Name: "config", Value: b.configPath()}}},
	}
	catalogue := agents.New(ctx, b.s.Getenv)
	for i := range members {
		p := &members[i]
		ref := agent.Ref{Class: p.Class, Provider: p.Provider, Type: p.Type}
		metadata, installed := catalogue.Describe(ref)
		if !installed && !b.force {
			return session.Fail(api.CodeNoSuchObject, "cannot find the agent %s: install booth's site package (on "+
				"Debian booth-pacemaker) and resource-agents, or use --force", ref)
		}
		p.Ops = agent.DefaultOps(ref, metadata)
		slices.SortStableFunc(p.Ops, func(x, y build.Op) int { return strings.Compare(x.Name, y.Name) })
	}
	said := "Created the resources that run boothd on " + address + "."
	_, err := b.s.Change(ctx, said, func(conf *cibxml.Element) (*cibxml.Element, error) {
		if sites := b.findSites(conf); len(sites) > 0 {
			return nil, session.Fail(api.CodeExists, "cannot create the booth resources: %s already uses %s",
				sites[0].ID, b.configPath())
		}
		ids, prefix := build.NewIDs(conf), "booth-"+b.name+"-"
		var elements []*cibxml.Element
		for _, p := range members {
			p.ID = ids.New(prefix + p.ID)
			elements = append(elements, p.Element())
		}
		return edit.Append(conf, "resources", build.Group(ids.New(prefix+"group"), "", nil, elements...)), nil
	})
	return err
}

// checkSiteAddress refuses an address on which boothd would not find itself in its configuration.
func (b *instance) checkSiteAddress(address string) error {
	ip, err := netip.ParseAddr(address)
	if err != nil {
		return session.Fail(api.CodeUsage, "invalid address %q: use an IP address without a prefix length", address)
	}
	if b.force {
		return nil
	}
	c, err := b.load()
	if err != nil {
		return err
	}
	for _, site := range c.Sites {
		if a, err := netip.ParseAddr(site); err != nil || a.Unmap() == ip.Unmap() { // a host name may stand for it
			return nil
		}
	}
	return session.Fail(api.CodeUsage, "invalid address %s: the sites in %s are %s", address, b.configPath(),
		strings.Join(c.Sites, ", "))
}

// requireSites returns the resources for this configuration. Several of them need --force.
func (b *instance) requireSites(doc *cibxml.Element) ([]cib.BoothSite, error) {
	sites := b.findSites(doc.Child("configuration"))
	switch {
	case len(sites) == 0:
		return nil, session.Fail(api.CodeNoSuchObject, "cannot find a booth-site resource that uses %s", b.configPath())
	case len(sites) > 1 && !b.force:
		return nil, session.Fail(api.CodeUsage, "cannot choose between %s and %s, which both use %s; --force takes all",
			sites[0].ID, sites[1].ID, b.configPath())
	}
	return sites, nil
}

// runVerb runs another command of hcs.
func runVerb(ctx context.Context, cmd *cobra.Command, args ...string) error {
	cmd.SetContext(ctx)
	return cmd.RunE(cmd, args)
}

const forceSeveral = "also if several resources use the configuration"

func (b *instance) newDelete() *cobra.Command {
	remove := define.Delete(b.s, false)
	return b.newVerb(onCIB, forceSeveral, verb.Verb{
		Use: "delete", Aliases: []string{"remove"}, Short: "Stop boothd in this cluster, and remove its resources",
		Long: "An automatic ticket that this site holds is revoked when its lease ends.",
		Run: func(ctx context.Context, _ []string) error {
			doc, err := b.s.Document(ctx)
			if err != nil {
				return err
			}
			sites, err := b.requireSites(doc)
			if err != nil {
				return err
			}
			var ids []string
			for _, site := range sites {
				// In a larger group, the address may serve other resources too.
				addresses := listAddressResources(site)
				if len(addresses) == 1 && len(edit.Members(site.Parent)) == 2 {
					ids = append(ids, addresses[0].ID())
				}
				ids = append(ids, site.ID)
			}
			if err := runVerb(ctx, remove, ids...); err != nil {
				return err
			}
			for _, t := range cib.ListTickets(doc) {
				if _, err := b.requireTicket(t.ID); err == nil && t.Granted && t.HasLease() {
					b.s.Warn("this site loses ticket %s when its lease ends. To keep it, first make sure that no "+
						"other site can acquire it, then run: crm_ticket -t %[1]s -D expires", t.ID)
				}
			}
			return nil
		},
	})
}

func (b *instance) newRestart() *cobra.Command {
	restart := operate.Restart(b.s)
	return b.newVerb(onMachine, forceSeveral, verb.Verb{
		Use: "restart", Short: "Restart boothd in this cluster, so that it reads its configuration",
		Long: "The site keeps its tickets if boothd is back before their leases end.",
		Run: func(ctx context.Context, _ []string) error {
			doc, err := b.s.Document(ctx)
			if err != nil {
				return err
			}
			sites, err := b.requireSites(doc)
			for i := 0; err == nil && i < len(sites); i++ {
				err = runVerb(ctx, restart, sites[i].ID)
			}
			return err
		},
	})
}
