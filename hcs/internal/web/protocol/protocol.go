// Package protocol has the messages between the web server, the broker and the commands that the broker runs.
package protocol

import (
	"time"

	"github.com/holdfast-ha/holdfast/clusterfile"
	"github.com/holdfast-ha/holdfast/internal/paths"
)

// Routes that the broker serves to the web server. Each takes a Request.
const (
	PathRedeem   = "/v1/redeem"   // -> Entry: exchange a link or a ticket for the secret of a session
	PathIdentify = "/v1/identify" // -> Identity
	PathLogout   = "/v1/logout"
	PathPulse    = "/v1/pulse" // -> Pulse, as soon as it differs from Request.After
	PathTask     = "/v1/task"  // -> the document of a query, a Plan or a Result
)

// Routes that the broker serves to "hcs web" on AdminSocket.
const (
	PathStatus = "/v1/status" // GET -> Site
	PathLogins = "/v1/logins" // POST LoginRequest -> Grant; GET -> []Login; DELETE ?id= or ?all=1 -> []Login
)

// AdminSocket is the broker's socket for root and the group haclient.
func AdminSocket(dirs paths.Dirs) string { return dirs.Socket("web") }

// CodeUnauthenticated is the code of the error for a secret that is unknown, used, expired or revoked (EX_NOPERM).
const CodeUnauthenticated = 77

// Request is what the web server sends to the broker. The secret alone decides whose request it is.
type Request struct {
	Secret string `json:"secret"`
	After  string `json:"after,omitempty"`
	Task   Task   `json:"task,omitzero"`
}

// Task is the input of "hcs web helper". Exactly one of the pointers is set.
type Task struct {
	Query *Query  `json:"query,omitempty"`
	Plan  *Action `json:"plan,omitempty"`
	Run   *Action `json:"run,omitempty"`
	Via   Via     `json:"via,omitzero"`
}

// Via is where a request has arrived. It only selects the warnings of a plan.
type Via struct {
	Node    string `json:"node"`
	Address string `json:"address"`
}

// Topic is what a query asks for.
type Topic string

// The topics. None of them changes anything.
const (
	TopicOverview  Topic = "overview"
	TopicForecast  Topic = "forecast" // TopicReadiness, if crmd can answer it quickly
	TopicReadiness Topic = "readiness"
	TopicResources Topic = "resources"
	TopicExplain   Topic = "explain"
	TopicDatabases Topic = "databases"
	TopicAlarms    Topic = "alarms"
	TopicFencing   Topic = "fencing"
	TopicIncidents Topic = "incidents"
	TopicIncident  Topic = "incident"
	TopicVitals    Topic = "vitals"
	TopicConfig    Topic = "config"
	TopicHistory   Topic = "history"
	TopicRevision  Topic = "revision"
)

// IsExpensive reports whether answering a topic makes work for the crmd of every node.
func (t Topic) IsExpensive() bool {
	return t == TopicForecast || t == TopicReadiness || t == TopicVitals
}

// Query asks for one document.
type Query struct {
	Topic Topic `json:"topic"`
	// Subject is a resource, node, incident or revision.
	Subject string `json:"subject,omitempty"`
	// Window is how far back incidents and vitals go.
	Window time.Duration `json:"window,omitempty"`
}

// LoginKind is how a secret is used.
type LoginKind string

// The kinds of logins.
const (
	Link    LoginKind = "link" // becomes a Session when it is opened
	Session LoginKind = "session"
	Token   LoginKind = "token" // for scripts
)

// Login is a credential without its secret.
type Login struct {
	ID       string    `json:"id"`
	Kind     LoginKind `json:"kind"`
	User     string    `json:"user"`
	UID      uint32    `json:"uid"`
	ReadOnly bool      `json:"read_only"`
	Label    string    `json:"label,omitempty"`
	Created  time.Time `json:"created"`
	Expires  time.Time `json:"expires"`
	// AuditUID is the kernel's login uid of whoever asked for it, which sudo does not change.
	AuditUID string `json:"audit_uid,omitempty"`
	// AuditUser is the name of AuditUID. Other nodes go by names, because their uids may differ.
	AuditUser string `json:"audit_user,omitempty"`
}

// LoginRequest asks for a link or a token of the calling user.
type LoginRequest struct {
	Kind     LoginKind     `json:"kind"`
	ReadOnly bool          `json:"read_only"`
	Label    string        `json:"label,omitempty"`
	Lifetime time.Duration `json:"lifetime"` // of the session or token
}

// Grant is a new login with its secret, which is never shown again.
type Grant struct {
	Login
	Secret string `json:"secret"`
}

// Entry is a session that a browser has just entered.
type Entry struct {
	Grant
	Handover
}

// Handover says where else a login is valid.
type Handover struct {
	// Node and URL are those of the serving node.
	Node  string `json:"node"`
	URL   string `json:"url,omitempty"`
	Peers []Peer `json:"peers,omitempty"`
}

// Site describes one node's web interface.
type Site struct {
	Cluster string `json:"cluster"`
	Node    string `json:"node"`
	URL     string `json:"url,omitempty"`
	// Fingerprint is the SHA-256 of the TLS certificate.
	Fingerprint string `json:"fingerprint,omitempty"`
	// Problem says why the interface is not served.
	Problem string `json:"problem,omitempty"`
	Peers   []Peer `json:"peers,omitempty"`
	// Unreached are the nodes that have missed the last exchange of logins.
	Unreached []string `json:"unreached,omitempty"`
	// Settings are those that the node has tried last.
	Settings clusterfile.Web `json:"settings,omitzero"`
	// BundleTime is set when a support bundle is shown. It is when the bundle was made.
	BundleTime time.Time `json:"bundle_time,omitzero"`
}

// Peer is the web interface of another node.
type Peer struct {
	Node string `json:"node"`
	URL  string `json:"url"`
	// Ticket and Unreached are set in a Handover. The ticket takes a session to that node, once.
	Ticket    string `json:"ticket,omitempty"`
	Unreached bool   `json:"unreached,omitempty"`
}

// Identity says who is logged in, and where.
type Identity struct {
	Login    Login    `json:"login"`
	Site     Site     `json:"site"`
	Pulse    Pulse    `json:"pulse"`
	Handover Handover `json:"handover"`
}

// Pulse tells a page when to refresh, and whether its node can be trusted to be current.
type Pulse struct {
	// View changes with the membership, and Change with anything that crmd reports.
	View   string `json:"view"`
	Change string `json:"change"`
	// Members are the ids of corosyncd's members, separated by spaces; "" if they are unknown. A page marks a lost
	// node from them, without waiting for a query.
	Members string `json:"members,omitempty"`
	// Settled is set when nothing has changed for a moment.
	Settled bool `json:"settled"`
	// Stale says why this node's view of the cluster may be wrong. Down is set when crmd does not answer at all.
	Stale string `json:"stale,omitempty"`
	Down  bool   `json:"down,omitempty"`
}

// Key differs whenever a page has to be told.
func (p Pulse) Key() string {
	key := p.Change + " " + p.Members
	if p.Settled {
		return key + " settled"
	}
	return key
}
