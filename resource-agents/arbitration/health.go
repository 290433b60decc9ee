package arbitration

import (
	"encoding/json"
	"strings"
	"time"
)

// HealthAttribute is the node attribute in which a member publishes its Health.
func HealthAttribute(set string) string { return Property(set) + ".health" }

// RestartAttribute is set to RestartRequested on a node whose server shall restart in place. The agent replaces it
// with RestartDone, or with the error.
func RestartAttribute(set string) string { return Property(set) + ".restart" }

// The values of RestartAttribute.
const (
	RestartRequested = "requested"
	RestartDone      = "done"
)

// ReleasedProperty is true while a set is being taken out of the cluster. Its last primary then stops as a standalone
// server.
func ReleasedProperty(set string) string { return Property(set) + ".released" }

// Health is what a member's server reported at the last monitor. Older agents publish none, so the zero value must
// never count against a member.
type Health struct {
	Primary bool   `json:"primary,omitempty"` // the role in which the server reported
	System  string `json:"system,omitempty"`  // identifies the database
	Unused  bool   `json:"unused,omitempty"`  // the database is as initdb left it; only before the first promotion
	Kind    Kind   `json:"kind,omitempty"`

	Position uint64 `json:"position,omitempty"` // flushed
	Replayed uint64 `json:"replayed,omitempty"`
	// Forks are the last points at which the server's history has left a timeline, the oldest first.
	Forks []Horizon `json:"forks,omitempty"`

	Source      string `json:"source,omitempty"` // the member that Stream is about
	Stream      Stream `json:"stream,omitempty"`
	StreamError string `json:"stream_error,omitempty"`
	Replay      Replay `json:"replay,omitempty"`
	// Fallback is the source's address on another cluster link, while the replica cannot reach it by name.
	Fallback string `json:"fallback,omitempty"`

	// Login is set while the server refuses the agent. All but Commits is then as old as the last login.
	Login Login `json:"login,omitempty"`
	// Disk is set while the server cannot write. If it hangs, the rest of the report is from before that.
	Disk DiskFault `json:"disk,omitempty"`
	// Refusal is the error that the server gives every client, while the agent can still log in.
	Refusal string `json:"refusal,omitempty"`
	// Retained is set when the replica cannot follow the primary, and keeps its data for an administrator or a retry.
	Retained bool    `json:"retained,omitempty"`
	Probes   []Probe `json:"probes,omitempty"`

	Senders []Sender `json:"senders,omitempty"`
	Commits Commits  `json:"commits,omitempty"`
	// StuckCommit is the LSN at which commits keep waiting, for a reason that no flush position shows.
	StuckCommit uint64 `json:"stuck_commit,omitempty"`
	// Unsafe says why the primary may acknowledge commits that no replica has, whatever the record says.
	Unsafe string `json:"unsafe,omitempty"`
	// HoldsQuorum is set when the other nodes would have no quorum without the primary's.
	HoldsQuorum bool `json:"holds_quorum,omitempty"`

	Archive Archive `json:"archive,omitzero"`
	Slots   []Slot  `json:"slots,omitempty"`
	Config  Config  `json:"config,omitzero"`
	// Alarms need an administrator. Notes do not.
	Alarms []string `json:"alarms,omitempty"`
	Notes  []string `json:"notes,omitempty"`
}

// DiskFault says why a server cannot write to its data directory.
type DiskFault string

// The faults of a disk.
const (
	DiskHung DiskFault = "hung"
	DiskFull DiskFault = "full"
)

// Commits says whether a primary's commits wait for replicas. It is empty while enough replicas confirm them.
type Commits string

// The other states.
const (
	CommitsUncertain Commits = "uncertain" // the next monitor decides
	CommitsBlocked   Commits = "blocked"
)

// Login says why a running server refuses the agent's connection.
type Login string

// The reasons for a refusal.
const (
	LoginFull    Login = "full" // the agent can free a connection when it needs one
	LoginRefused Login = "refused"
	LoginBlocked Login = "blocked" // a system catalog is locked; the agent can run a slower election without a login
	LoginPending Login = "pending" // a replica awaits a snapshot for hot standby; the same applies
)

// Kind is a restriction that the administrator has put on a member.
type Kind string

// The kinds of members. None of them is promoted, and only NeverPromoted confirms commits.
const (
	NeverPromoted Kind = "never promoted"
	Asynchronous  Kind = "asynchronous"
	Delayed       Kind = "delayed"
)

// MaySync reports whether commits may wait for a member of this kind.
func (k Kind) MaySync() bool { return k == "" || k == NeverPromoted }

// Stream is the state of a replica's connection to its source.
type Stream string

// The states of a stream.
const (
	Streaming    Stream = "streaming"
	Connecting   Stream = "connecting" // not streaming at one monitor
	Disconnected Stream = "disconnected"
	FromArchive  Stream = "restoring"  // the primary has removed the WAL that the replica needs
	FromDisk     Stream = "recovering" // the replica connects when it has replayed its own WAL
)

// Replay says why a replica does not replay the WAL that it has.
type Replay string

// The reasons. A promotion can remove all but ReplayStuck.
const (
	ReplayPaused   Replay = "paused"
	ReplayConflict Replay = "blocked by a query"
	ReplayDelayed  Replay = "delayed"
	ReplayStuck    Replay = "stuck"
)

// Sender is a replica as the primary sees it.
type Sender struct {
	Node     string `json:"node"`
	Flushed  uint64 `json:"flushed"`
	Replayed uint64 `json:"replayed"`
	// BehindSince is when the replica was first seen at Flushed with more WAL waiting, on the primary's monotonic
	// clock. It is 0 for a replica that has everything.
	BehindSince time.Duration `json:"behind_since,omitempty"`
	// Stalled is the result of IsStalled at the time of the report.
	Stalled bool `json:"stalled,omitempty"`
}

// stallTimeout is how long a replica may confirm nothing while WAL waits for it.
const stallTimeout = 3 * time.Second

// Track returns the sender with BehindSince, given the primary's position and its previous report.
func (s Sender) Track(now time.Duration, position uint64, previous []Sender) Sender {
	if s.Flushed >= position {
		return s
	}
	s.BehindSince = now
	for _, p := range previous {
		if p.Node == s.Node && p.Flushed == s.Flushed && p.BehindSince != 0 {
			s.BehindSince = p.BehindSince
		}
	}
	s.Stalled = s.IsStalled(now)
	return s
}

// IsStalled reports whether the replica is connected, but has stopped confirming WAL.
func (s Sender) IsStalled(now time.Duration) bool {
	return s.BehindSince != 0 && now-s.BehindSince > stallTimeout
}

// Horizon is a point in the WAL. For the archive it says how far that is complete: it has the history files up to
// Timeline, and the segments before Position.
type Horizon struct {
	Timeline uint64 `json:"timeline"`
	Position uint64 `json:"position"`
}

// Archive is the state of WAL archiving.
type Archive struct {
	Enabled bool    `json:"enabled,omitempty"`
	Horizon Horizon `json:"horizon,omitzero"`
	Oldest  uint64  `json:"oldest,omitempty"`  // where the WAL on this member's disk begins
	Pending int     `json:"pending,omitempty"` // files that the primary has yet to archive
	Failing string  `json:"failing,omitempty"` // the file on which the primary's archiver fails
}

// Slot is a replication slot of another program.
type Slot struct {
	Name     string `json:"name"`
	Logical  bool   `json:"logical,omitempty"`
	Failover bool   `json:"failover,omitempty"` // PostgreSQL synchronizes it to the replicas
	Restart  uint64 `json:"restart,omitempty"`  // restart_lsn, 0 if the slot holds no WAL
}

// Config is the state of a server's configuration.
type Config struct {
	Error         string `json:"error,omitempty"`          // the server would not start with its files
	ReloadBlocked bool   `json:"reload_blocked,omitempty"` // and no setting can be changed
	// Digest identifies the cluster-wide settings that the agent has seen, and Rejected says why it did not apply them.
	Digest         string   `json:"digest,omitempty"`
	Rejected       string   `json:"rejected,omitempty"`
	Overridden     []string `json:"overridden,omitempty"` // cluster-wide settings that a file of this node overrides
	PendingRestart []string `json:"pending_restart,omitempty"`
}

// Text writes a report as JSON with single quotes, because attrd_updater prints values in double quotes unescaped.
func (h Health) Text() string {
	raw, _ := json.Marshal(h) // every field has a type that can be marshalled
	return strings.NewReplacer("'", `\u0027`, `"`, "'").Replace(string(raw))
}

// ParseHealth reads a report. ok is false for another text.
func ParseHealth(text string) (h Health, ok bool) {
	if json.Unmarshal([]byte(strings.ReplaceAll(text, "'", `"`)), &h) != nil {
		return Health{}, false
	}
	return h, true
}

// PromotionObstacle says why a replica cannot be promoted, or only slowly. It is "" if nothing is in the way.
func (h Health) PromotionObstacle() string {
	switch {
	case h.Kind != "":
		return "is configured as " + string(h.Kind)
	case h.Disk != "":
		return "has a " + string(h.Disk) + " disk"
	case h.Replay == ReplayStuck:
		return "cannot replay its WAL"
	case h.Config.ReloadBlocked:
		return "has an error in its configuration"
	case h.Login == LoginRefused:
		return "refuses the agent's login"
	case h.Login == LoginBlocked:
		return "has a locked system catalog"
	case h.Login == LoginPending:
		return "accepts no connections yet"
	case h.Retained:
		return "cannot follow the primary"
	}
	return ""
}

// ClientRefusal says why the server refuses new sessions of its clients, "" if nothing shows that. LoginRefused does
// not: it may concern only the agent's own login.
func (h Health) ClientRefusal() string {
	switch h.Login {
	case LoginFull:
		return "no connection is free"
	case LoginBlocked:
		return "a system catalog is locked"
	}
	return h.Refusal
}

// IsLockable reports whether the agent can lock the replica. That needs a write, and a reload or a restart.
func (h Health) IsLockable() bool {
	return !h.Config.ReloadBlocked && h.Login != LoginRefused && h.Disk == ""
}
