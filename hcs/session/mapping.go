package session

import (
	"context"
	"net/http"
	"reflect"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/fencing/devices"
)

// verifyTimeout bounds the check of new fence devices. fenced goes on with it in the background once they exist.
const verifyTimeout = 4 * time.Second

// VerifyDevices has fenced check the fence devices that a change adds or alters. harm says why the change must not be
// made, and warnings what is wrong with devices that will merely be left unused. Without a running fenced, as for a
// file, nothing is known.
func (s *Session) VerifyDevices(ctx context.Context, before, after *cibxml.Element) (harm, warnings []string) {
	if s.CIBFile != "" {
		return nil, nil
	}
	old, next := devices.Read(before, s.Now()), devices.Read(after, s.Now())
	req := api.FenceVerify{Config: &next, Timeout: verifyTimeout.Milliseconds()}
	for _, d := range next.Devices {
		if !slices.ContainsFunc(old.Devices, func(o api.FenceDevice) bool { return reflect.DeepEqual(o, d) }) {
			req.Devices = append(req.Devices, d.ID)
		}
	}
	if len(req.Devices) == 0 {
		return nil, nil
	}
	fencer := s.Fencer()
	defer fencer.Close()
	var verdict api.FenceVerdict
	if fencer.Call(ctx, http.MethodPost, api.PathFenceVerify, req, &verdict) != nil {
		return nil, nil
	}
	for _, m := range verdict.Mappings {
		text := m.Device + " cannot fence " + m.Node + ": " + m.Detail
		if m.Unreachable {
			text = m.Device + " cannot be checked: " + m.Detail
		}
		if (m.State == api.MappingWrong || m.Unreachable) && !slices.Contains(warnings, text) {
			warnings = append(warnings, text)
		}
	}
	return verdict.Harm, warnings
}

// Verified wraps a change of fence devices in VerifyDevices. With force, harm is only a warning.
func (s *Session) Verified(
	ctx context.Context, force bool, change func(conf *cibxml.Element) (*cibxml.Element, error),
) func(conf *cibxml.Element) (*cibxml.Element, error) {
	checked := false // a change is repeated when somebody else has written meanwhile
	return func(conf *cibxml.Element) (*cibxml.Element, error) {
		next, err := change(conf)
		if err != nil || checked {
			return next, err
		}
		checked = true
		harm, warnings := s.VerifyDevices(ctx, conf, next)
		if len(harm) > 0 && !force {
			return nil, Fail(api.CodeUnsafe, "nothing was changed: %s\n(--force does it anyway)", harm[0])
		}
		for _, text := range slices.Compact(slices.Sorted(slices.Values(slices.Concat(harm, warnings)))) {
			s.Warn("%s", text)
		}
		return next, nil
	}
}
