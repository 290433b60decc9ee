// Package giveup is "hcs node give-up": after a disaster one command has the rest of a cluster go on.
package giveup

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/hcs/complete"
	"github.com/holdfast-ha/holdfast/hcs/database"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/hcs/state"
	"github.com/holdfast-ha/holdfast/hcs/verb"
)

// limit is how long each part may take without --wait.
const limit = time.Minute

// Given is what the command prints with --json.
type Given struct {
	Nodes     []string         `json:"nodes"`
	Databases []database.Given `json:"databases"` // those of which something was given up
}

// Command is "give-up".
func Command(s *session.Session) *cobra.Command {
	site := ""
	return verb.New(verb.Verb{
		Use: "give-up [NODE]...", Short: "Continue without lost nodes, or a lost site",
		Min: 0, Max: -1, Complete: complete.Each(complete.ClusterNodes(s)),
		Long: `Use this for disaster recovery, when machines will not be back soon. The remaining nodes get quorum,
the lost nodes count as fenced, and their services start elsewhere. A replicated database continues with the data of
the remaining servers; the command shows that first, and asks for confirmation. The configuration becomes writable
again; changes that only the lost nodes have are discarded.

Verify that the machines are off, or disconnect their power. If only the network has failed, this causes a split
brain. Do not power any of them on until the remaining nodes run the services. After that they rejoin when their
cluster stack starts, and replicate again.`,
		Examples: "  hcs node give-up n1 n2\n  hcs node give-up --site north",
		Flags: func(f *pflag.FlagSet) {
			f.StringVar(&site, "site", "", "all nodes whose attribute site is this `name`")
			verb.Wait(s, f)
		},
		Run: func(ctx context.Context, args []string) error {
			x := &disaster{s: s}
			if err := x.name(ctx, args, site); err != nil {
				return err
			}
			loss := x.describeLoss(ctx)
			if err := s.Confirm("Are you certain that these nodes are off: " + strings.Join(x.lost, " and ") + "? " +
				"Anything still running there would run twice, and its data may be destroyed. " + loss); err != nil {
				return err
			}
			return x.goOn(ctx, loss)
		},
	})
}

// disaster is what has happened.
type disaster struct {
	s    *session.Session
	view api.View
	lost []string
}

// look asks corosyncd who is there.
func (x *disaster) look(ctx context.Context) error {
	corosync := x.s.Corosync()
	defer corosync.Close()
	var st api.CorosyncStatus
	err := corosync.Call(ctx, http.MethodGet, api.PathCorosyncStatus, nil, &st)
	x.view = st.View
	return err
}

// name finds out which nodes are meant, and refuses those that are there.
func (x *disaster) name(ctx context.Context, nodes []string, site string) error {
	if (len(nodes) == 0) == (site == "") {
		return session.Fail(api.CodeUsage, "name the lost nodes, or their site with --site")
	}
	if err := x.look(ctx); err != nil {
		return err
	}
	hasView := func() bool { return x.look(ctx) == nil && x.view.Ring.Seq != 0 } // corosyncd may have just started
	if x.view.Ring.Seq == 0 {
		session.Until(ctx, patience, hasView)
	}
	if site != "" {
		doc, err := x.s.Document(ctx)
		if err != nil {
			return err
		}
		if nodes, err = at(doc, site); err != nil {
			return err
		}
	}
	for _, node := range nodes {
		i := slices.IndexFunc(x.view.Nodes, func(n api.ConfiguredNode) bool { return n.Name == node || n.ID.String() == node })
		if i < 0 {
			return session.Fail(api.CodeNoSuchObject, "there is no node %s", node)
		}
		n := x.view.Nodes[i]
		if x.view.Has(n.ID) {
			return session.Fail(api.CodeUnsafe, "%s is an active member of the cluster, so it is not lost. To take "+
				"it out of service: hcs node standby %s", n.Name, n.Name)
		}
		if !slices.Contains(x.lost, n.Name) {
			x.lost = append(x.lost, n.Name)
		}
	}
	if votes, absent := x.rest(); !x.view.Quorum.Quorate && 2*x.view.Quorum.Votes <= votes {
		return session.Fail(api.CodeNoQuorum, "the remaining nodes would still have no quorum, with %d of %d votes; "+
			"nothing was changed. Also missing: %s. Bring back what is not lost, and name every lost node",
			x.view.Quorum.Votes, votes, strings.Join(absent, ", "))
	}
	return nil
}

// rest counts the votes that stay, and names those of them that are not there.
func (x *disaster) rest() (votes int, absent []string) {
	for _, n := range x.view.Nodes {
		if slices.Contains(x.lost, n.Name) {
			continue
		}
		if votes += n.Votes; !x.view.Has(n.ID) {
			absent = append(absent, n.Name)
		}
	}
	device := x.view.Quorum.Device
	if device.Votes > 0 && !device.Cast {
		absent = append(absent, "the quorum device")
	}
	return votes + device.Votes, absent
}

// at are the nodes at a site.
func at(doc *cibxml.Element, site string) (nodes []string, err error) {
	var sites []string
	for _, n := range state.Read(doc, time.Time{}).Nodes {
		if n.Remote != nil {
			continue // it has no vote to give up
		}
		if name := n.Attributes["site"]; name == site {
			nodes = append(nodes, n.Name)
		} else if name != "" {
			sites = append(sites, name)
		}
	}
	slices.Sort(sites)
	switch sites = slices.Compact(sites); {
	case len(nodes) > 0:
		return nodes, nil
	case len(sites) == 0:
		return nil, session.Fail(api.CodeNoSuchObject, "no node has a site attribute. Name the lost nodes instead; "+
			"to set it for next time: hcs node attribute NODE site=%s", site)
	}
	return nil, session.Fail(api.CodeNoSuchObject, "no node is at the site %s; known sites: %s",
		site, strings.Join(sites, " and "))
}

func (x *disaster) goOn(ctx context.Context, loss string) error {
	if err := x.vote(ctx); err != nil {
		return err
	}
	if err := x.bury(ctx); err != nil {
		return err
	}
	x.s.Say("The cluster continues without %s.", strings.Join(x.lost, " and "))
	x.awaitWritable(ctx, loss)
	given, err := database.GoOnWithout(ctx, x.s, x.lost)
	if x.s.JSON && err == nil {
		return x.s.PrintJSON(Given{x.lost, given})
	}
	return err
}

// patience is how long corosyncd may take to count anew.
const patience = 5 * time.Second

// vote gives the rest quorum, if it has none.
func (x *disaster) vote(ctx context.Context) error {
	quorate := func() bool { return x.look(ctx) == nil && x.view.Quorum.Quorate && !x.view.Quorum.Undecided }
	if quorate() {
		return nil
	}
	corosync := x.s.Corosync()
	defer corosync.Close()
	if votes, _ := x.rest(); votes < x.view.Quorum.Expected {
		if err := corosync.Call(ctx, http.MethodPost, api.PathVotes, api.VotesChange{Votes: votes}, nil); err != nil {
			return err
		}
	}
	if session.Until(ctx, patience, quorate) {
		return nil
	}
	// With wait_for_all, nodes that were started after the disaster wait for the lost ones.
	if err := corosync.Call(ctx, http.MethodPut, api.PathCmap, api.CmapEntry{Key: "quorum.cancel_wait_for_all", Type: "u8", Value: "1"}, nil); err != nil {
		return err
	}
	if !session.Until(ctx, patience, quorate) {
		return session.Fail(api.CodeNoQuorum, "the remaining nodes still have no quorum: %s. See: hcs quorum status",
			x.view.Quorum.Reason)
	}
	return nil
}

// bury has the lost nodes count as fenced. The fence devices of a lost site are lost too.
func (x *disaster) bury(ctx context.Context) error {
	crm, fencer := x.s.CRM(), x.s.Fencer()
	defer crm.Close()
	defer fencer.Close()
	left, why := x.lost, error(nil)
	done := session.Until(ctx, cmp.Or(x.s.Wait, limit), func() bool {
		if why = x.acceptLoss(ctx); why != nil {
			return false
		}
		var st api.CRMStatus
		if why = crm.Call(ctx, http.MethodGet, api.PathCRMStatus, nil, &st); why != nil || st.DC == "" {
			return false
		}
		for _, node := range left {
			if why = fencer.Call(ctx, http.MethodPost, api.PathFenceConfirm, api.FenceConfirm{Target: node, Origin: st.Node, Client: fmt.Sprintf("hcs.%d", os.Getpid())}, nil); why != nil {
				return false
			}
		}
		doc, err := x.s.Document(ctx)
		if why = err; err != nil {
			return false
		}
		left = nil
		for _, n := range state.Read(doc, x.s.Now()).Nodes {
			if slices.Contains(x.lost, n.Name) && (n.Unclean || n.Online) {
				left = append(left, n.Name)
			}
		}
		return len(left) == 0
	})
	switch {
	case done:
		return nil
	case why != nil:
		return why
	}
	return session.Fail(api.CodeTimeout, "%s does not count as fenced yet; see: hcs status", strings.Join(left, ", "))
}
