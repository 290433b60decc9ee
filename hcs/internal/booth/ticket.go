package booth

import (
	"context"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/hcs/verb"
	"github.com/holdfast-ha/holdfast/internal/effective"
)

// commitWait is how long a grant or a revocation may take to appear in this node's CIB.
const commitWait = 10 * time.Second

// findLocalSite returns this site's address: the floating address beside boothd, or else one of this machine. It is ""
// on an arbitrator.
func (b *instance) findLocalSite(ctx context.Context) (string, error) {
	c, err := b.load()
	if err != nil {
		return "", err
	}
	var floating, local []string
	doc, _ := b.s.Document(ctx) // an arbitrator has no CIB
	config := effective.New(doc, b.s.Now())
	for _, site := range b.findSites(doc.Child("configuration")) {
		for _, e := range listAddressResources(site) {
			ip, _, _ := strings.Cut(config.Resource(e.ID()).Param("ip"), "/")
			floating = append(floating, ip)
		}
	}
	addresses, _ := net.InterfaceAddrs() // without them, the site has to be named
	for _, a := range addresses {
		ip, _, _ := strings.Cut(a.String(), "/")
		local = append(local, ip)
	}
	for _, ip := range slices.Concat(floating, local) {
		isSame := func(site string) bool { return net.ParseIP(ip) != nil && net.ParseIP(site).Equal(net.ParseIP(ip)) }
		if i := slices.IndexFunc(c.Sites, isSame); i >= 0 {
			return c.Sites[i], nil
		}
	}
	if len(floating) == 1 { // the configuration has host names
		return floating[0], nil
	}
	return "", nil
}

func (b *instance) newGrant() *cobra.Command {
	return b.newVerb(onMachine, "", verb.Verb{
		Use: "grant TICKET [SITE]", Short: "Have booth grant a ticket to a site", Min: 1, Max: 2,
		Long: `SITE is a site's address, by default this cluster's. No site may hold the ticket. If a site is
unreachable, booth delays the grant by expire plus acquire-after.`,
		Complete: b.completeTicket,
		Run:      func(ctx context.Context, args []string) error { return b.changeOwner(ctx, "grant", args) },
	})
}

func (b *instance) newRevoke() *cobra.Command {
	return b.newVerb(onMachine, "", verb.Verb{
		Use: "revoke TICKET [SITE]", Short: "Have booth revoke a ticket from the site that holds it", Min: 1, Max: 2,
		Long: `SITE is the address of the site to ask, by default this cluster's. The constraints' loss-policy
applies at once, and booth does not wait for the resources to stop. For a planned move, first run
hcs booth ticket standby.`,
		Complete: b.completeTicket,
		Run:      func(ctx context.Context, args []string) error { return b.changeOwner(ctx, "revoke", args) },
	})
}

func (b *instance) changeOwner(ctx context.Context, operation string, args []string) error {
	id := args[0]
	if _, err := b.requireTicket(id); err != nil {
		return err
	}
	local, err := b.findLocalSite(ctx)
	if err != nil {
		return err
	}
	site := local
	if len(args) > 1 {
		site = args[1]
	}
	if site == "" {
		return session.Fail(api.CodeUsage, "cannot tell which site this is: name one, as in %s",
			b.spell("ticket "+operation+" "+id+" ADDRESS"))
	}
	if _, err := b.runClient(ctx, operation, "-s", site, id); err != nil {
		return session.Fail(session.Code(err), "cannot %s ticket %s: %v", operation, id, err)
	}
	// booth reports success whatever crm_ticket has answered, so the result is read back where that is possible.
	grant := operation == "grant"
	t, known := cib.Ticket{}, false
	if local != "" && (site == local || !grant) {
		session.Until(ctx, commitWait, func() bool {
			t, err = b.readTicket(ctx, id)
			known = err == nil
			return !known || t.Granted == grant
		})
	}
	switch {
	case !grant && known && t.Granted:
		return session.Fail(api.CodeError, "booth has accepted the revocation, but ticket %s is still granted in this "+
			"cluster. Do not grant it elsewhere before hcs status shows it revoked", id)
	case !grant:
		b.s.Say("booth has revoked ticket %s. Its resources may still be stopping.", id)
	case known && t.Granted && t.Standby:
		b.s.Say("Granted ticket %s to this site, where it is in standby: hcs booth ticket unstandby %[1]s", id)
	case known && t.Granted:
		b.s.Say("Granted ticket %s to this site.", id)
	default:
		b.s.Say("booth has accepted the grant of ticket %s to %s. It delays the grant while a site is unreachable; "+
			"see: %s", id, site, b.spell("status"))
	}
	return nil
}

// readTicket returns a ticket's state in the cluster, the zero value if it has none.
func (b *instance) readTicket(ctx context.Context, id string) (cib.Ticket, error) {
	doc, err := b.s.Document(ctx)
	for _, t := range cib.ReadTickets(doc.Child("status").Child("tickets")) {
		if t.ID == id {
			return t, nil
		}
	}
	return cib.Ticket{}, err
}

func (b *instance) requireState(ctx context.Context, id string) (cib.Ticket, error) {
	t, err := b.readTicket(ctx, id)
	if err == nil && t.ID == "" {
		err = session.Fail(api.CodeNoSuchObject, "cannot find ticket %s in this cluster: hcs status lists them", id)
	}
	return t, err
}

func (b *instance) newStandby(standby bool) *cobra.Command {
	v := verb.Verb{Use: "unstandby TICKET", Short: "Let the resources of a ticket run on this site again"}
	done := "Ticket %s is no longer in standby on this site."
	if standby {
		v = verb.Verb{Use: "standby TICKET", Short: "Stop or demote the resources of a ticket, and keep the ticket",
			Long: "loss-policy does not apply, so nothing is fenced. crm_resource --wait waits for the result."}
		done = "Ticket %s is in standby on this site."
	}
	v.Min, v.Max, v.Complete = 1, 1, b.completeTicket
	v.Run = func(ctx context.Context, args []string) error {
		if _, err := b.requireState(ctx, args[0]); err != nil {
			return err
		}
		change := cibxml.New("ticket_state", "id", args[0], "standby", strconv.FormatBool(standby))
		_, err := b.s.CIB(ctx, api.CIBRequest{Op: string(cib.OpModify), Section: "status", Input: change.Compact()})
		if err == nil {
			b.s.Say(done, args[0])
		}
		return err
	}
	return b.newVerb(onMachine, "", v)
}

func (b *instance) newCleanup() *cobra.Command {
	return b.newVerb(onMachine, "also if it is granted, which applies its loss-policy", verb.Verb{
		Use: "cleanup TICKET", Short: "Remove the state of a former ticket from this cluster", Min: 1, Max: 1,
		Run: func(ctx context.Context, args []string) error {
			t, err := b.requireState(ctx, args[0])
			if err != nil {
				return err
			}
			if t.Granted && !b.force {
				return session.Fail(api.CodeUnsafe, "cannot remove ticket %s: it is granted. Revoke it first, or use "+
					"--force", t.ID)
			}
			_, err = b.s.CIB(ctx, api.CIBRequest{Op: string(cib.OpDelete), Section: "status",
				Input: cibxml.New("ticket_state", "id", t.ID).Compact()})
			if err == nil {
				b.s.Say("Removed the state of ticket %s.", t.ID)
			}
			return err
		},
	})
}
