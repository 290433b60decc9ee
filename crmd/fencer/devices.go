package fencer

import (
	"context"
	"net/http"
	"reflect"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/fencing/devices"
	"github.com/holdfast-ha/holdfast/internal/effective"
	"github.com/holdfast-ha/holdfast/internal/ring"
)

// CIB is the present document, nil while there is none, with a channel that is closed when there may be a newer one.
type CIB func() (doc *cibxml.Element, next <-chan struct{})

// Bans tells for a CIB whether location constraints keep a device off a node.
type Bans func(doc *cibxml.Element) func(device, node string) bool

// PushDevices is PushConfig for a caller that knows only the bans of this node.
func (f *Fencer) PushDevices(ctx context.Context, now CIB, banned func(doc *cibxml.Element) func(device string) bool) {
	f.PushConfig(ctx, now, func(doc *cibxml.Element) func(device, node string) bool {
		isBanned := banned(doc)
		return func(device, node string) bool { return node == f.Node && isBanned != nil && isBanned(device) }
	})
}

// PushConfig keeps fenced's devices those of the CIB until ctx ends. It sends them when the configuration or the
// result of a rule changes, and when fenced has restarted.
func (f *Fencer) PushConfig(ctx context.Context, now CIB, bans Bans) {
	var last pushed
	for {
		doc, next := now()
		var again <-chan time.Time
		if doc.Child("configuration") != nil {
			var err error
			if last, err = f.push(ctx, last, doc, bans); err != nil {
				again = time.After(retryPause)
			} else if at := last.view.NextChange(); !at.IsZero() {
				again = time.After(min(time.Until(at), clockCheckInterval))
			}
		}
		select {
		case <-next:
		case <-again:
		case <-f.wake:
			last = pushed{}
		case <-ctx.Done():
			return
		}
	}
}

// clockCheckInterval bounds the wait for a date rule, because a timer does not follow a step of the wall clock.
const clockCheckInterval = time.Minute

// pushed is what fenced has, and what that was derived from. The zero value means that this is unknown.
type pushed struct {
	view    *effective.Config
	node    effective.Node  // nil if no rule depends on it
	version cib.Version     // fenced waits for the one that a request is about
	config  api.FenceConfig // without bans
}

// push sends the devices, unless fenced has them already.
func (f *Fencer) push(ctx context.Context, last pushed, doc *cibxml.Element, bans Bans) (pushed, error) {
	now := time.Now()
	next := pushed{view: last.view.Refresh(doc, now), version: cib.VersionOf(doc)}
	if next.view.DependsOnNode() {
		next.node = next.view.Node(f.Node, doc)
	}
	var leftActive []string
	if f.Shutdowns != nil {
		leftActive = f.Shutdowns.ListLeftActive()
	}
	isSame := last.view.IsViewOf(doc) && last.version.SameConfiguration(next.version) &&
		slices.Equal(leftActive, last.config.LeftActive)
	if isSame && next.view == last.view && slices.Equal(next.node, last.node) {
		return last, nil
	}
	config := devices.ReadForNode(doc, now, f.Node, nil)
	next.config = config
	next.config.Version, next.config.LeftActive = "", leftActive // the version also counts changes of the status
	if isSame && reflect.DeepEqual(next.config, last.config) {
		return next, nil
	}
	if devices.HasLocations(doc) {
		isBanned := bans(doc)
		config = devices.ReadForNode(doc, now, f.Node, func(device string) bool { return isBanned(device, f.Node) })
		config.Bans = listBans(doc, config.Devices, isBanned)
	}
	config.LeftActive = leftActive
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	if err := f.client.Call(ctx, http.MethodPut, api.PathFenceConfig, config, nil); err != nil {
		return pushed{}, err
	}
	return next, nil
}

// listBans returns api.FenceConfig.Bans. In a small cluster every node reports its own bans to every other one.
func listBans(doc *cibxml.Element, list []api.FenceDevice, isBanned func(id, node string) bool) map[string][]string {
	nodes := slices.Collect(doc.Child("configuration").Child("nodes").Tags("node"))
	if !ring.IsSparse(len(nodes)) {
		return nil
	}
	bans := map[string][]string{}
	for _, device := range list {
		for _, node := range nodes {
			if name := node.Get("uname"); isBanned(device.ID, name) {
				bans[device.ID] = append(bans[device.ID], name)
			}
		}
	}
	return bans
}
