package arbitration

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
)

// Property is the name under which the record of a set is in the cluster's configuration, and what each member publishes of itself among the
// attributes of its node.
func Property(set string) string { return "replication-" + set }

// PausedProperty is true in the cluster's configuration while nobody is promoted in place of a lost primary.
func PausedProperty(set string) string { return Property(set) + ".paused" }

// HistoryProperty has a History.
func HistoryProperty(set string) string { return Property(set) + ".history" }

// ShutdownProperty has the WAL positions of the members when a primary last stopped without a successor.
func ShutdownProperty(set string) string { return Property(set) + ".shutdown" }

// PositionsAttribute is the cluster-wide attribute with those positions as of the primary's last monitor.
func PositionsAttribute(set string) string { return Property(set) + ".positions" }

// DiskAttribute is how full the disk of a member is, in percent, among the attributes of its node. Early is the share of the limit, in percent,
// from which there is a warning.
func DiskAttribute(set string) string { return Property(set) + ".disk" }

// Early belongs to DiskAttribute.
const Early = 80

// FlushAttribute is set on a node whose server shall write everything to its disk, because it will be stopped soon. Its agent deletes it when that is done.
func FlushAttribute(set string) string { return Property(set) + ".flush" }

// CommitAttribute is when the newest commit was made that a replica has, in seconds since 1970, and at which position it was then. Replicas publish it
// while there is no primary.
func CommitAttribute(set string) string { return Property(set) + ".commit" }

// NoPromotion is the promotion score of a node that must not be promoted. Without any score, a location constraint for
// the promoted role would still make it a candidate.
const NoPromotion = "-INFINITY"

// PromotionOnRequest is the score of a safe candidate that a pause or site_wait holds back. The INFINITY of a
// switchover's constraint outweighs it, and an ordinary preference does not.
const PromotionOnRequest = -500000

// UnfitAttribute is set on a node whose replica should not have the read address.
func UnfitAttribute(set string) string { return Property(set) + ".unfit" }

// EmptyAttribute is set on a node that had no database when its server was last found stopped.
func EmptyAttribute(set string) string { return Property(set) + ".empty" }

// Text writes a record as one line, with what identifies the data.
func (r Record) Text(data string) string {
	return fmt.Sprintf("%d %s %s %d %d %s %s", r.Generation, r.Primary, dash(r.Site), r.Term, r.Copies, strings.Join(r.Members, ","), data)
}

// ParseRecord reads it.
func ParseRecord(text string) (r Record, data string, err error) {
	f := strings.Fields(text)
	if len(f) != 7 {
		return r, "", fmt.Errorf("%q is not a valid replica set record", text)
	}
	var err1, err2, err3 error
	r.Generation, err1 = strconv.Atoi(f[0])
	r.Term, err2 = strconv.ParseUint(f[3], 10, 64)
	r.Copies, err3 = strconv.Atoi(f[4])
	r.Primary, r.Site, r.Members = f[1], undash(f[2]), strings.Split(f[5], ",")
	return r, f[6], errors.Join(err1, err2, err3)
}

// dash makes one word of a text.
func dash(s string) string {
	if s == "" {
		return "-"
	}
	return strings.Join(strings.Fields(s), "_")
}

func undash(s string) string {
	if s == "-" {
		return ""
	}
	return s
}

// claims stands between the role of a standby and its Claim. A version that does not know that reads a standby, too.
const claims = "-"

// restoredRole is the role of a member with Restored. An older version reads a standby without data.
const restoredRole = "restored:%d:%d"

// Text writes what a member says of itself as one line, without its name.
func (m Member) Text() string {
	role := "standby"
	switch {
	case m.Renew:
		role = "renew"
	case m.Dead:
		role = "stopped"
		if m.Stopped.Generation != 0 {
			m.Locked, m.Term, m.Position = m.Stopped.Generation, m.Stopped.Timeline, m.Stopped.Position
		}
	case m.Primary:
		role = "primary"
	case m.IsRestored():
		role = fmt.Sprintf(restoredRole, m.Restored.Timeline, m.Restored.Position)
	case m.Claim != 0:
		role += claims + strconv.Itoa(m.Claim)
	}
	return fmt.Sprintf("%s %d %d %d %s %s %d", role, m.Locked, m.Term, m.Position, dash(m.Source), dash(m.Site), m.Priority)
}

// ParseMember reads it. ok is false for another text.
func ParseMember(node, text string) (m Member, ok bool) {
	f := strings.Fields(text)
	if len(f) != 7 {
		return m, false
	}
	var errs [4]error
	_, claim, _ := strings.Cut(f[0], claims)
	m = Member{Node: node, Dead: f[0] == "stopped", Primary: f[0] == "primary", Renew: f[0] == "renew", Source: undash(f[4]), Site: undash(f[5])}
	_, _ = fmt.Sscanf(f[0], restoredRole, &m.Restored.Timeline, &m.Restored.Position) // fails for the other roles
	m.Claim, _ = strconv.Atoi(claim)
	m.Locked, errs[0] = strconv.Atoi(f[1])
	m.Term, errs[1] = strconv.ParseUint(f[2], 10, 64)
	m.Position, errs[2] = strconv.ParseUint(f[3], 10, 64)
	m.Priority, errs[3] = strconv.Atoi(f[6])
	if m.Dead && m.Locked != 0 {
		m = m.AsStopped()
	}
	return m, errors.Join(errs[:]...) == nil
}
