package database

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/cib/value"
	"github.com/holdfast-ha/holdfast/clusterfile/agent"
	"github.com/holdfast-ha/holdfast/hcs/complete"
	"github.com/holdfast-ha/holdfast/hcs/edit"
	"github.com/holdfast-ha/holdfast/hcs/render"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/hcs/verb"
	"github.com/holdfast-ha/holdfast/internal/effective"
	"github.com/holdfast-ha/holdfast/internal/ipc"
	"github.com/holdfast-ha/holdfast/resource-agents/arbitration"
)

// Server is a server of a database as JSON.
type Server struct {
	Database    string `json:"database"`
	Node        string `json:"node"`
	Role        string `json:"role"`  // primary, replica, stopped
	State       string `json:"state"` // empty if there is nothing to say
	Synchronous bool   `json:"synchronous"`
	Term        uint64 `json:"term"`
	Position    string `json:"position"`
	Lag         uint64 `json:"lag"` // in bytes that it has not received
	Site        string `json:"site,omitempty"`
	LagUnknown  bool   `json:"lag_unknown,omitempty"` // there is no primary that it could follow

	// The rest is what PostgreSQL has reported at the last monitor.
	ReplayLag *uint64   `json:"replay_lag,omitempty"` // in bytes that it has not replayed
	Stream    string    `json:"stream,omitempty"`     // streaming, connecting, disconnected, restoring, recovering
	Replay    string    `json:"replay,omitempty"`     // what holds replay up
	Kind      string    `json:"kind,omitempty"`       // never promoted, asynchronous, delayed
	Archive   *Archive  `json:"archive,omitempty"`
	Failover  *Failover `json:"failover,omitempty"` // the same for all servers of a database
	*Findings
}

// Findings are the lists of a Server.
type Findings struct {
	PendingRestart []string `json:"pending_restart,omitempty"`
	Alarms         []string `json:"alarms,omitempty"`
	Notes          []string `json:"notes,omitempty"`
}

func status(s *session.Session) *cobra.Command {
	return verb.New(verb.Verb{
		Use: "status [NAME]", Short: "Show the servers of databases: role, position, lag", Min: 0, Max: 1, Complete: complete.Each(complete.Resources(s)),
		Long: `LAG is the WAL that a replica has not received, and REPLAY LAG the WAL that it has not replayed. The
line below the table says whether the database could fail over now without loss. hcs status shows a "no" as a
warning.

The figures are those of the last monitor. Only a synchronous replica can become the next primary, because the
others may lack acknowledged commits. If no server accepts writes, the state names the servers that the database is
waiting for. If they are gone for good: hcs database failover.`,
		Run: func(ctx context.Context, args []string) error {
			var names []string
			if len(args) == 0 {
				doc, err := s.Document(ctx)
				if err != nil {
					return err
				}
				names = databases(doc.Child("configuration"))
			} else {
				names = args
			}
			list := []Server{}
			for _, name := range names {
				x, err := find(ctx, s, name)
				if err != nil {
					return err
				}
				answer := x.canFailOver(s)
				for _, server := range x.servers() {
					server.Failover = &answer
					list = append(list, server)
				}
			}
			t := render.NewTable(s, "database", "node", "role", "synchronous", "term", "position", "lag", "replay lag",
				"stream", "archive", "site", "state")
			for _, x := range list {
				t.Text(x.Database, x.Node, x.Role, map[bool]string{true: "yes"}[x.Synchronous], fmt.Sprint(x.Term), x.Position,
					lag(x, &x.Lag), lag(x, x.ReplayLag), x.Stream, x.Archive.text(), x.Site, x.State)
			}
			err := t.Print(list, "No database has started yet. See: hcs database create --help")
			if !s.JSON {
				printFindings(s, list)
			}
			return err
		},
	})
}

func lag(x Server, bytes *uint64) string {
	switch {
	case x.Role != "replica" || x.Term == 0 || bytes == nil:
		return ""
	case x.LagUnknown:
		return "unknown"
	}
	return fmt.Sprintf("%d kB", *bytes/1024)
}

// databases are the resources with the agent of a database.
func databases(conf *cibxml.Element) (names []string) {
	for _, r := range effective.NewUndated(conf).Primitives() {
		if r.Agent.Provider == agent.Server.Provider && r.Agent.Type == agent.Server.Type {
			names = append(names, r.ID)
		}
	}
	return names
}

// set is a database with what its nodes have published.
type set struct {
	name      string
	doc, conf *cibxml.Element
	record    arbitration.Record
	text      string // the record as it is written
	data      string // identifies the database in the record
	paused    bool
	fencing   bool
	least     int            // how many replicas must have each commit
	limit     int            // how full a disk may be, in percent; 0 is no limit
	disks     map[string]int // how full they are
	patient   string         // how long the site of a lost primary is preferred, as it is written
	members   []arbitration.Member
	health    map[string]arbitration.Health // by node
	// unmonitoredRole has no recurring monitor, so the reports of its servers may be of any age.
	unmonitoredRole string
}

// find reads a database that exists.
func find(ctx context.Context, s *session.Session, name string) (*set, error) {
	doc, err := s.Document(ctx)
	if err != nil {
		return nil, err
	}
	x := &set{name: name, doc: doc, conf: doc.Child("configuration"), disks: map[string]int{}}
	if names := databases(x.conf); !slices.Contains(names, name) {
		return nil, edit.Missing("database", name, names)
	}
	config := effective.New(x.conf, s.Now())
	options := config.Options()
	x.text = options.Configured(arbitration.Property(name))
	x.record, x.data, _ = arbitration.ParseRecord(x.text)
	x.paused = options.Configured(arbitration.PausedProperty(name)) == "true"
	x.fencing = options.FencingEnabled
	if r := config.Resource(name); r != nil {
		x.limit, _ = strconv.Atoi(r.Param("disk_limit"))
		x.least, _ = strconv.Atoi(r.Param("min_standbys"))
		x.patient = r.Param("site_wait")
		x.unmonitoredRole = findUnmonitoredRole(r.Monitors())
	}
	crm := s.CRM()
	defer crm.Close()
	values, err := published(ctx, crm, arbitration.Property(name))
	if err != nil {
		return nil, err
	}
	for _, v := range values {
		if m, ok := arbitration.ParseMember(v.Node, v.Value); ok {
			x.members = append(x.members, m)
		}
	}
	slices.SortFunc(x.members, func(a, b arbitration.Member) int { return cmp.Compare(a.Node, b.Node) })
	if values, err = published(ctx, crm, arbitration.HealthAttribute(name)); err != nil {
		return nil, err
	}
	x.health = map[string]arbitration.Health{}
	for _, v := range values {
		if h, ok := arbitration.ParseHealth(v.Value); ok {
			x.health[v.Node] = h
		}
	}
	if x.limit > 0 {
		if values, err = published(ctx, crm, arbitration.DiskAttribute(name)); err != nil {
			return nil, err
		}
		for _, v := range values {
			x.disks[v.Node], _ = strconv.Atoi(v.Value)
		}
	}
	return x, nil
}

// published are the values of an attribute on all nodes.
func published(ctx context.Context, crm *ipc.Client, name string) (values []api.AttrValue, err error) {
	err = crm.Call(ctx, http.MethodGet, api.PathAttrs+"?"+url.Values{"name": {name}}.Encode(), nil, &values)
	if session.Code(err) == api.CodeNoSuchObject {
		return nil, nil
	}
	return slices.DeleteFunc(values, func(v api.AttrValue) bool { return v.Name != name }), err
}

// primary is the node that takes the writes, "" if there is none.
func (x *set) primary() string {
	for _, m := range x.members {
		if m.Primary && !m.Dead {
			return m.Node
		}
	}
	return ""
}

func (x *set) servers() (list []Server) {
	newest := uint64(0)
	if m := x.member(x.primary()); m != nil {
		newest = m.Position
	}
	for _, m := range x.members {
		s := Server{Database: x.name, Node: m.Node, Role: "replica", Site: m.Site, Term: m.Actual().Term,
			Position:    position(m.Actual()),
			Synchronous: !m.Dead && slices.Contains(x.record.Members, m.Node)}
		if own := m.Actual(); newest > own.Position && own.Term != 0 {
			s.Lag = newest - own.Position
		}
		s.LagUnknown = newest == 0 && !m.Dead && !m.Primary
		switch {
		case m.Dead:
			s = Server{Database: x.name, Node: m.Node, Role: "stopped", Site: m.Site}
		case m.Primary:
			s.Role = "primary"
		case m.IsReplaying():
			s.State = "replaying WAL"
		case m.IsRestored():
			s.State = "restored, may lack commits"
		case m.Term == 0 && x.health[m.Node].Login != "":
			s.State = strings.Join(x.health[m.Node].Alarms, "; ") // its data is unknown until the agent can log in
		case m.Term == 0:
			s.State = "being resynced"
		case m.Source == "":
			s.State = "not streaming"
		}
		s.Findings = &Findings{}
		x.addHealth(&s)
		states := append([]string{s.State, x.waits(m), x.disk(m.Node), x.pause(m)}, s.healthState()...)
		s.State = strings.Join(slices.DeleteFunc(states, func(t string) bool { return t == "" }), "; ")
		list = append(list, s)
	}
	return list
}

// position is where the newest write of a server stands in the log, as PostgreSQL writes it.
func position(m arbitration.Member) string {
	return fmt.Sprintf("%X/%X", m.Position>>32, uint32(m.Position))
}

// waits says why nobody can write, if that is for want of other servers.
func (x *set) waits(m arbitration.Member) string {
	primary := x.primary()
	switch {
	case m.Dead || x.record.Generation == 0 || primary != "" && !m.Primary:
		return ""
	case primary == "":
		if missing := x.awaited(); missing != nil {
			return "no primary, because the newest commits may be only on " + strings.Join(missing, " or ")
		}
		if wait, err := value.Duration(x.patient); err == nil && arbitration.Defers(x.record, m, x.members, 0, time.Duration(wait)*time.Millisecond) {
			return "waits up to " + x.patient + " for a server at " + x.record.Site
		}
		return ""
	}
	lacking := max(x.record.Copies, x.least+1) - 1
	for _, r := range x.members {
		if r.Source == primary && r.Term != 0 && !r.Dead && x.health[r.Node].Stream != arbitration.Disconnected {
			lacking--
		}
	}
	switch {
	case lacking <= 0:
		return ""
	case lacking == 1:
		return "commits wait for a replica"
	}
	return fmt.Sprintf("commits wait for %d replicas", lacking)
}

// awaited are the servers without which nobody is promoted, since only they may have the newest commits.
func (x *set) awaited() []string {
	all := slices.Clone(x.members)
	for _, name := range x.record.Members {
		if x.fencing && x.member(name) == nil { // it is fenced before anybody is promoted
			all = append(all, arbitration.Member{Node: name, Dead: true})
		}
	}
	return arbitration.Awaited(x.record, all)
}

// disk says whether the disk of a node is too full, or will be soon.
func (x *set) disk(node string) string {
	switch used := x.disks[node]; {
	case x.limit == 0 || used*100 < x.limit*arbitration.Early:
		return ""
	case used < x.limit:
		return fmt.Sprintf("disk %d %% full, read-only at %d %%", used, x.limit)
	default:
		return fmt.Sprintf("disk %d %% full: the database is read-only", used)
	}
}

func (x *set) pause(m arbitration.Member) string {
	if x.paused && m.Primary {
		return "no automatic failover"
	}
	return ""
}
