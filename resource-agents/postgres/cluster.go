package postgres

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/internal/effective"
	"github.com/holdfast-ha/holdfast/resource-agents/arbitration"
	"github.com/holdfast-ha/holdfast/resource-agents/ocf"
)

// configuration is what the cluster's configuration says of the set.
type configuration struct {
	record  arbitration.Record
	text    string // the record as it is written there, "" if there is none
	fencing bool
	paused  bool // nobody takes over from a lost primary
	history string
	// shutdownMarks is the text of positionMarks, "" if the property does not exist.
	shutdownMarks string
	// released is set while the database is being taken out of the cluster.
	released bool
	// other is the recorded primary if it has another database than this node, and system what identifies that.
	other, system string
	others        []string // the members of that
}

// fetchSection returns a view of one section of the cluster's configuration.
func fetchSection(ctx context.Context, s stack, section string) (*effective.Config, error) {
	return effective.Fetch(section, time.Now(), func(xpath string) (string, error) { return s.query(ctx, xpath) })
}

// configured reads the cluster's properties. A record of another database counts for none.
func (x peers) configured(ctx context.Context) (configuration, error) {
	return x.fetchConfiguration(ctx, func(system string) bool { return system == x.dir().system() || x.dir().empty() })
}

// fetchConfigurationUnchecked takes the record for that of this node's database, and so reads no file.
func (x peers) fetchConfigurationUnchecked(ctx context.Context) (configuration, error) {
	return x.fetchConfiguration(ctx, func(string) bool { return true })
}

func (x peers) fetchConfiguration(ctx context.Context, isOwn func(system string) bool) (configuration, error) {
	config, err := fetchSection(ctx, x.stack, "crm_config")
	if err != nil {
		return configuration{}, fmt.Errorf("cannot read the cluster's configuration: %w", err)
	}
	o := config.Options()
	c := configuration{fencing: o.FencingEnabled, text: o.Configured(arbitration.Property(x.rsc)),
		paused:   o.Configured(arbitration.PausedProperty(x.rsc)) == "true",
		released: o.Configured(arbitration.ReleasedProperty(x.rsc)) == "true",
		history:  o.Configured(arbitration.HistoryProperty(x.rsc))}
	c.shutdownMarks = o.Configured(arbitration.ShutdownProperty(x.rsc))
	if c.text != "" {
		r, system, err := arbitration.ParseRecord(c.text)
		if err != nil {
			return c, fmt.Errorf("the cluster property %s: %w", arbitration.Property(x.rsc), err)
		}
		if isOwn(system) {
			c.record = r
		} else {
			c.other, c.system, c.others = r.Primary, system, r.Members
		}
	}
	return c, nil
}

// stranger is the error of a node that has a database of its own, for example that of a package, while the set has another one. It would wait for ever.
func (x peers) stranger(c configuration, all []arbitration.Member) error {
	if i := at(all, c.other); i < 0 || !all[i].Primary || c.other == x.node {
		return nil
	}
	return ocf.Errorf(ocf.ErrGeneric, "%v", x.anotherDatabase(c.other, c.system))
}

// usurps is the error of a node whose own database must not take the place of the one that is recorded, because another member may still have that. It would be
// deleted there.
func (x peers) usurps(c configuration, all []arbitration.Member) error {
	for _, name := range c.others {
		if i := at(all, name); name != x.node && (i < 0 || all[i].Dead || all[i].Term != 0) {
			return fmt.Errorf("%s may have the database of %s (%s), and this node has another one (%s). To have the first one copied, %s. To use the second one: hcs property unset %s",
				name, x.rsc, c.system, x.dir().system(), x.engine.replaceAdvice(), arbitration.Property(x.rsc))
		}
	}
	return nil
}

// undecided reports whether a lost member may still be fencing this node. With Pacemaker each side of a cut can change its configuration, so this one must not
// go on alone before that is over. With Holdfast the change is refused.
func (x peers) undecided(ctx context.Context, c configuration, here []string) bool {
	if _, agreed := x.stack.(daemon); agreed || !c.fencing {
		return false
	}
	return slices.ContainsFunc(c.record.Members, func(name string) bool {
		if name == x.node || slices.Contains(here, name) {
			return false
		}
		text, err := x.stack.query(ctx, fmt.Sprintf(`/cib/status/node_state[@uname="%s"]`, name))
		if err != nil {
			return false // it was removed
		}
		state, err := cibxml.Parse(text)
		return err == nil && state.Get("expected") == "member"
	})
}

// record replaces the set's record, unless somebody else has changed it since it was read.
func (x peers) record(ctx context.Context, was configuration, now arbitration.Record) (configuration, error) {
	next := was
	if was.record.Generation == 0 {
		if err := x.clearMarks(ctx, was); err != nil {
			return was, err
		}
	}
	next.record, next.text = now, now.Text(x.dir().system())
	if err := x.property(ctx, arbitration.Property(x.rsc), fmt.Sprintf(`[@value="%s"]`, was.text), was.text == "", next.text); err != nil {
		return was, err
	}
	return next, nil
}

// propertySet is the ID of the set that has the agent's properties.
const propertySet = "cib-bootstrap-options"

// property writes a property of the cluster. If it is not new, it is replaced where the condition holds.
func (x peers) property(ctx context.Context, name, condition string, isNew bool, value string) error {
	id := propertySet + "-" + name
	op, at := "replace", fmt.Sprintf(`//nvpair[@id="%s"]%s`, id, condition)
	if isNew {
		op, at = "create", `//cluster_property_set[@id="`+propertySet+`"]`
	}
	if err := x.stack.change(ctx, op, at, cibxml.New("nvpair", "id", id, "name", name, "value", value)); err != nil {
		return fmt.Errorf("cannot write %s to the cluster's configuration: %w", name, err)
	}
	return nil
}

// note adds a promotion to the history, for people.
func (x peers) note(ctx context.Context, c configuration, why string) error {
	r := c.record
	text := arbitration.ParseHistory(c.history).Promoted(arbitration.Turn{Generation: r.Generation, Term: r.Term, Node: x.node, At: time.Now(), Why: why}).Text()
	return x.property(ctx, arbitration.HistoryProperty(x.rsc), "", c.history == "", text)
}

// publish tells the other nodes what this one is. The attribute is private, so that a new position makes no new plan.
func (x peers) publish(ctx context.Context, m arbitration.Member) error {
	return x.stack.publish(ctx, x.node, arbitration.Property(x.rsc), m.Text(), true)
}

// members are what all nodes have published.
func (x peers) members(ctx context.Context) ([]arbitration.Member, error) {
	list, err := x.stack.attributes(ctx, arbitration.Property(x.rsc))
	if err != nil {
		return nil, fmt.Errorf("cannot query the other members: %w", err)
	}
	return asMembers(list), nil
}

// errNodeLeft is the error of a query that was canceled because its server's node is no longer a member.
var errNodeLeft = errors.New("has left the cluster")

// runWhileMember cancels a query when its node leaves the cluster. TCP would take half a minute to notice a lost
// primary, and the failover waits for this action.
func (x peers) runWhileMember(ctx context.Context, node string, query func(context.Context) (string, error),
) (string, error) {
	ctx, cancel := context.WithCancelCause(ctx)
	var watcher sync.WaitGroup
	defer watcher.Wait()
	defer cancel(nil)
	watcher.Go(func() {
		for pause(ctx, time.Second/2) == nil {
			if here, _, err := x.stack.members(ctx); err == nil && !slices.Contains(here, node) {
				cancel(fmt.Errorf("%s %w", node, errNodeLeft))
			}
		}
	})
	out, err := query(ctx)
	if cause := context.Cause(ctx); err != nil && errors.Is(cause, errNodeLeft) {
		return "", cause
	}
	return out, err
}

func asMembers(list []attribute) (all []arbitration.Member) {
	for _, a := range list {
		if m, ok := arbitration.ParseMember(a.node, a.value); ok {
			all = append(all, m)
		}
	}
	return all
}
