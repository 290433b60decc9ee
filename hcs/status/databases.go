package status

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/hcs/render"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/internal/dbstatus"
	"github.com/holdfast-ha/holdfast/internal/effective"
	"github.com/holdfast-ha/holdfast/internal/ipc"
	"github.com/holdfast-ha/holdfast/resource-agents/arbitration"
)

// Database sums up a replicated database, as of its servers' last monitors.
type Database struct {
	Name string `json:"name"`
	// Primary is the node that takes the writes, "" if there is none. Site is that node's.
	Primary string `json:"primary"`
	Site    string `json:"site,omitempty"`
	// PreferredSite is set if a replica runs at a site that comes earlier in the order of sites.
	PreferredSite string `json:"preferred_site,omitempty"`
	// Replicas counts those that have data and can follow. Lag is that of the slowest one, in bytes of WAL.
	Replicas int    `json:"replicas"`
	Lag      uint64 `json:"lag"`
	// ReadOnly is set while a disk has reached disk_limit.
	ReadOnly bool `json:"read_only,omitempty"`
	// Commits is set while too few replicas confirm them.
	Commits arbitration.Commits `json:"commits,omitempty"`
}

// fetchDatabases reads what the agents of the databases have published.
func fetchDatabases(ctx context.Context, s *session.Session, doc *cibxml.Element) []dbstatus.Database {
	crm := s.CRM()
	defer crm.Close()
	return dbstatus.Read(effective.New(doc, s.Now()),
		func(name string) []api.AttrValue { return fetchAttribute(ctx, crm, name) })
}

// fetchAttribute returns the values of a node attribute, none if it cannot be read.
func fetchAttribute(ctx context.Context, crm *ipc.Client, name string) (values []api.AttrValue) {
	if crm.Call(ctx, http.MethodGet, api.PathAttrs+"?"+url.Values{"name": {name}}.Encode(), nil, &values) != nil {
		return nil
	}
	return slices.DeleteFunc(values, func(v api.AttrValue) bool { return v.Name != name })
}

func summarizeDatabase(db dbstatus.Database) Database {
	primary := db.FindPrimary()
	d := Database{Name: db.ID, Primary: primary.Node, Site: primary.Site, ReadOnly: db.IsReadOnly,
		Commits: db.GetCommits()}
	best := primary.Priority
	for _, m := range db.Members {
		if m.Primary || m.Dead || m.Term == 0 || db.Health[m.Node].Retained {
			continue
		}
		d.Replicas++
		d.Lag = max(d.Lag, primary.Position-min(primary.Position, m.Position))
		if m.Priority < best {
			best, d.PreferredSite = m.Priority, m.Site
		}
	}
	return d
}

func printDatabases(s *session.Session, list []Database) {
	if len(list) == 0 {
		return
	}
	s.Say("")
	t := render.NewTable(s, "database", "primary", "site", "replicas", "lag", "remarks")
	for _, d := range list {
		primary, lag, remark := render.T(render.Good, d.Primary), "", render.C("")
		if d.Primary == "" {
			primary = render.T(render.Bad, "none")
		} else if d.Replicas > 0 {
			lag = fmt.Sprintf("%d kB", d.Lag/1024)
		}
		if d.ReadOnly {
			remark = render.T(render.Bad, "read-only")
		} else if d.Commits == arbitration.CommitsBlocked {
			remark = render.T(render.Bad, "commits hang")
		}
		t.Row(render.C(d.Name), primary, render.C(cmp.Or(d.Site, "-")), render.C(strconv.Itoa(d.Replicas)),
			render.C(lag), remark)
	}
	t.Write(s.Out)
}
