package stonith

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net/http"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/clusterfile/build"
	"github.com/holdfast-ha/holdfast/hcs/edit"
	"github.com/holdfast-ha/holdfast/hcs/forecast"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/hcs/state"
	"github.com/holdfast-ha/holdfast/internal/effective"
	"github.com/holdfast-ha/holdfast/internal/fencekind"
	"github.com/holdfast-ha/holdfast/internal/interrupt"
)

// disks are a change of the disks of one device, in two steps. The scheduler compares what a device was started with, and
// with what each node got its access, with the configuration; a difference restarts everything that needs access. So the
// device is stopped while it changes, and the nodes are said to have their access by both definitions.
type disks struct {
	device   string
	old, now []string
	role     string // the device's own target-role
}

// set gives the device its disks and its target-role.
func (d *disks) set(conf *cibxml.Element, paths []string, role string) (*cibxml.Element, error) {
	e, err := edit.Primitive(conf, d.device)
	if err != nil {
		return nil, err
	}
	next := edit.SetPairs(e, "instance_attributes", d.device+"-instance_attributes", []build.Pair{{Name: "devices", Value: strings.Join(paths, ",")}})
	next = edit.SetPairs(next, "meta_attributes", d.device+"-meta_attributes", []build.Pair{{Name: "target-role", Value: role}})
	return edit.Replace(conf, e, next), nil
}

// stop is the first step, change the second; undo takes the first one back.
func (d *disks) stop(conf *cibxml.Element) (*cibxml.Element, error) {
	return d.set(conf, d.old, "Stopped")
}
func (d *disks) change(conf *cibxml.Element) (*cibxml.Element, error) {
	return d.set(conf, d.now, d.role)
}
func (d *disks) undo(conf *cibxml.Element) (*cibxml.Element, error) {
	return d.set(conf, d.old, d.role)
}

// steps are the documents that the scheduler will see: while the device is stopped, and when it has its new disks.
func (d *disks) steps(doc *cibxml.Element, now time.Time) (list []*cibxml.Element, access map[string]forecast.Access, err error) {
	conf := doc.Child("configuration")
	changed, err := d.change(conf)
	if err != nil {
		return nil, nil, err
	}
	stopped, err := d.stop(conf)
	if err != nil {
		return nil, nil, err
	}
	access = forecast.Unfencing(doc.WithChild(conf, changed), now)
	both := doc.Child("status").Clone()
	for n := range both.Tags("node_state") {
		a := access[n.Get("uname")]
		n.Walk(func(e *cibxml.Element) bool {
			switch e.Get("name") {
			case forecast.AttrAll:
				e.Set("value", a.All+e.Get("value"))
			case forecast.AttrSecure:
				e.Set("value", a.Secure+e.Get("value"))
			}
			return true
		})
	}
	ended := both.Clone()
	ended.Walk(func(e *cibxml.Element) bool {
		e.Children = slices.DeleteFunc(e.Children, func(c *cibxml.Element) bool { return c.IsTag("lrm_resource") && c.ID() == d.device })
		return true
	})
	with := func(conf, status *cibxml.Element) *cibxml.Element {
		next := doc.WithChild(doc.Child("configuration"), conf)
		return next.WithChild(next.Child("status"), status)
	}
	return []*cibxml.Element{with(stopped, both), with(changed, ended)}, access, nil
}

const (
	// stepLimit is how long the cluster may take to stop or to start the device.
	stepLimit = time.Minute
	// attrLimit is how long an attribute may take to be known to the DC.
	attrLimit = 10 * time.Second
)

// updateDisks changes the disks of a device while everything runs.
func updateDisks(ctx context.Context, s *session.Session, device string, change func(old []string) []string) error {
	doc, err := s.Document(ctx)
	if err != nil {
		return err
	}
	e, err := restartless(ctx, s, doc, device)
	if err != nil {
		return err
	}
	text := effective.New(doc, s.Now()).Resource(e.ID()).Param("devices")
	d := &disks{device: device, old: strings.FieldsFunc(text, func(r rune) bool { return r == ',' || r == ' ' })}
	d.role, _ = cib.Value(e, "meta_attributes", "target-role")
	switch d.now = change(d.old); {
	case len(d.now) == 0:
		return session.Fail(api.CodeUsage,
			"%s would have no disk left; delete the device instead: hcs stonith delete %s", device, device)
	case slices.Equal(d.old, d.now):
		s.Say("Nothing to change.")
		return nil
	}
	steps, access, err := d.steps(doc, s.Now())
	if err != nil {
		return err
	}
	if err := d.harmless(s, doc, steps); err != nil {
		return err
	}
	s.Wait = max(s.Wait, stepLimit)
	return d.carryOut(ctx, s, doc, access)
}

// restartless is the device, if its disks can be changed so.
func restartless(ctx context.Context, s *session.Session, doc *cibxml.Element, device string) (*cibxml.Element, error) {
	e, err := edit.Primitive(doc.Child("configuration"), device)
	if err != nil {
		return nil, err
	}
	kind := fencekind.Other
	if r := effective.NewUndated(doc).Resource(e.ID()); r.IsFenceDevice() {
		kind = fencekind.Classify(r.Agent.Type)
	}
	if !kind.IsReservation() {
		return nil, session.Fail(api.CodeUsage, "%s is not a fence_scsi or fence_mpath device", device)
	}
	if r := state.Read(doc, s.Now()).Find(device); r == nil || len(r.Active) == 0 {
		return nil, session.Fail(api.CodeUsage, "%s is not started anywhere; start it first: hcs stonith enable %s", device, device)
	}
	fencer := s.Fencer()
	defer fencer.Close()
	var list []api.FenceDeviceStatus
	if err := fencer.Call(ctx, http.MethodGet, api.PathFenceDevices, nil, &list); err != nil {
		return nil, err
	}
	for _, x := range list {
		if x.ID == device && kind == fencekind.SCSI && x.Driver == "legacy" {
			return nil, session.Fail(api.CodeUnsafe, "cannot change the disks of %s safely: the program fence_scsi "+
				"may briefly revoke a node's access while unfencing it, so writes could fail. Switch to Holdfast's "+
				"driver first, if it supports all the parameters: hcs stonith meta %s driver=native", device, device)
		}
	}
	return e, nil
}

// harmless refuses the steps if the cluster would touch anything but the device that it does not touch anyway.
func (d *disks) harmless(s *session.Session, doc *cibxml.Element, steps []*cibxml.Element) error {
	var anyway []session.Effect
	for i, step := range append([]*cibxml.Element{doc}, steps...) {
		f := s.Foresee(step)
		if f == nil {
			return session.Fail(api.CodeError, "nothing was changed, because the effect cannot be predicted")
		}
		if i == 0 {
			anyway = f.Effects
		}
		for _, e := range f.Effects {
			touched := func(x session.Effect) bool { return x.Resource == e.Resource && x.From == e.From }
			if e.Resource != d.device && !slices.ContainsFunc(anyway, touched) {
				return session.Fail(api.CodeUnsafe, "nothing was changed, because the cluster would do more than restart %s: %s %s (%s)", d.device, e.Verb, cmp.Or(e.Resource, e.From), e.Reason)
			}
		}
	}
	return nil
}

// carryOut takes the two steps, and then gives every node its access to the new disks.
func (d *disks) carryOut(ctx context.Context, s *session.Session, doc *cibxml.Element, access map[string]forecast.Access) error {
	given := forecast.Given(doc)
	nodes := slices.Sorted(maps.Keys(given))
	for _, n := range nodes {
		if err := remember(ctx, s, n, forecast.Access{All: access[n].All + given[n].All, Secure: access[n].Secure + given[n].Secure}); err != nil {
			return err
		}
	}
	// From here on it is finished or taken back, also when somebody interrupts it.
	defer interrupt.Hold(ctx)()
	whole := context.WithoutCancel(ctx)
	version, err := d.step(whole, s, d.stop)
	if err == nil {
		version, err = d.step(whole, s, d.change)
	}
	if err != nil {
		if _, uerr := s.Edit(whole, d.undo); uerr != nil {
			return fmt.Errorf("%w; %s is still stopped and cannot fence: hcs stonith enable %s (%w)",
				err, d.device, d.device, uerr)
		}
		return err
	}
	var without []string
	for _, n := range nodes {
		if err := d.unfence(whole, s, n, version); err != nil {
			without = append(without, fmt.Sprintf("%s: %v", n, err))
		}
		if err := remember(whole, s, n, access[n]); err != nil {
			return err
		}
	}
	if len(without) > 0 {
		return session.Fail(api.CodeError, "%s has its new disks, but not every node has access to them:\n%s\n"+
			"Running resources are not affected. Try again with: hcs stonith fence NODE --on",
			d.device, strings.Join(without, "\n"))
	}
	s.Say("%s now has the disks %s. Only the device was restarted, and all nodes have access.",
		d.device, strings.Join(d.now, ", "))
	if s.JSON {
		return s.PrintJSON(map[string][]string{"devices": d.now, "nodes": nodes})
	}
	return nil
}

// step changes the configuration and waits until the cluster has done what follows.
func (d *disks) step(ctx context.Context, s *session.Session, change func(*cibxml.Element) (*cibxml.Element, error)) (version string, err error) {
	e, err := s.Edit(ctx, change)
	if err != nil {
		return "", err
	}
	return e.Version, s.WaitIdle(ctx, e.Version)
}

// remember has the cluster remember with what a node has its access, and waits until the DC does.
func remember(ctx context.Context, s *session.Session, node string, a forecast.Access) error {
	crm := s.CRM()
	defer crm.Close()
	for name, v := range map[string]string{forecast.AttrAll: a.All, forecast.AttrSecure: a.Secure} {
		u := api.AttrUpdate{Op: "update", Name: name, Node: node, Value: v, Dampen: -1}
		if err := crm.Call(ctx, http.MethodPost, api.PathAttrs, u, nil); err != nil {
			return err
		}
	}
	if !session.Until(ctx, attrLimit, func() bool {
		doc, err := s.Document(ctx)
		return err == nil && forecast.Given(doc)[node] == a
	}) {
		return session.Fail(api.CodeTimeout, "cannot set the attribute %s of %s", forecast.AttrAll, node)
	}
	return nil
}

// unfence gives a node its access to the disks of a configuration.
func (d *disks) unfence(ctx context.Context, s *session.Session, node, version string) error {
	fencer := s.Fencer()
	defer fencer.Close()
	req := api.FenceRequest{ID: fmt.Sprintf("hcs-%d-%d-%s", os.Getpid(), s.Now().UnixNano(), node), Target: node, Action: "on", Timeout: timeoutOf(ctx, s).Milliseconds(),
		Client: fmt.Sprintf("hcs.%d", os.Getpid()), Reason: "the disks of " + d.device + " have changed", Config: version}
	var res api.FenceResult
	if err := fencer.Call(ctx, http.MethodPost, api.PathFence, req, &res); err != nil {
		return err
	}
	if !res.Proven() {
		return session.Fail(api.CodeError, "%s", why(res))
	}
	return nil
}
