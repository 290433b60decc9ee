package mapping

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/lrm"
	"github.com/holdfast-ha/holdfast/fenced/driver/catalogue"
	"github.com/holdfast-ha/holdfast/fenced/plan/device"
)

var (
	t0    = time.Unix(1_000_000, 0)
	nodes = []string{"n1", "n2"}
)

func bmcDevice(id string, params map[string]string) *Device {
	config := api.FenceDevice{ID: id, Agent: "fence_ipmilan", Params: params}
	return NewDevice(config, catalogue.Find(config.Agent).Capabilities())
}

func newBook(devices ...*Device) *Book {
	b := New(Saved{})
	b.Configure(Config{Nodes: nodes, Devices: devices})
	for _, node := range nodes {
		b.Report(Target{Node: node, Incarnation: 1, Reported: true})
	}
	return b
}

func summary(verdicts []Verdict) string {
	var list []string
	for _, v := range verdicts {
		list = append(list, fmt.Sprint(v.Device, " ", v.Node, " ", v.State,
			map[bool]string{true: " blocked"}[v.Blocked()]))
	}
	return strings.Join(list, ", ")
}

func want(t *testing.T, verdicts []Verdict, text string) {
	t.Helper()
	if got := summary(verdicts); got != text {
		t.Errorf("got %q, want %q", got, text)
	}
}

func TestTwoNodes_BansStandInForHostLists(t *testing.T) {
	b := newBook(bmcDevice("a", map[string]string{"ip": "10.0.0.1"}))
	want(t, b.Judge(nil), "a n1 wrong blocked, a n2 wrong blocked")
	b.Report(Target{Node: "n1", Incarnation: 1, Reported: true, FenceTarget: api.FenceTarget{Banned: []string{"a"}}})
	want(t, b.Judge(nil), "a n1 unverified")
}

func TestWrongFinding_LastsUntilTheDeviceAnswersOrChanges(t *testing.T) {
	d := bmcDevice("a", map[string]string{"ip": "10.0.0.1", "pcmk_host_list": "n2"})
	b := newBook(d)
	off := Evidence{Result: device.Result{RC: 2}}
	b.Record(t0, d, "n2", off)
	b.Report(Target{Node: "n2", Incarnation: 2, Reported: true})
	b.Record(t0, d, "n2", Evidence{Result: device.Result{Status: lrm.Timeout, RC: 1}})
	want(t, b.Judge(nil), "a n2 wrong blocked")
	b.Record(t0, d, "n2", Evidence{})
	want(t, b.Judge(nil), "a n2 unverified")

	b.Record(t0, d, "n2", off)
	b.Configure(Config{Nodes: nodes, Devices: []*Device{
		bmcDevice("a", map[string]string{"ip": "10.0.0.2", "pcmk_host_list": "n2"})}})
	b.Record(t0, d, "n2", off) // about the old address
	want(t, b.Judge(nil), "a n2 unverified")
}

func TestPastFences_CountForTheSameParameters(t *testing.T) {
	params := map[string]string{"ip": "10.0.0.1", "pcmk_host_list": "n2", "password": "old"}
	ref := []api.FenceDeviceRef{{ID: "a", Fingerprint: bmcDevice("a", params).Fingerprint}}
	history := func(e api.FenceEffect) []api.FenceEvent {
		return []api.FenceEvent{{Target: "N2", Result: api.FenceResult{Done: 1, Effect: &e}}}
	}
	params["password"] = "new"
	b := newBook(bmcDevice("a", params))
	want(t, b.Judge(history(api.FenceEffect{Used: ref})), "a n2 unverified") // it was lost already
	want(t, b.Judge(history(api.FenceEffect{Used: ref, Silenced: true})), "a n2 verified")
	want(t, b.Judge(history(api.FenceEffect{Survived: ref})), "a n2 wrong blocked")
	params["ip"] = "10.0.0.2"
	want(t, newBook(bmcDevice("a", params)).Judge(history(api.FenceEffect{Survived: ref})), "a n2 unverified")
}

func TestDue_BacksOffAndFollowsRestarts(t *testing.T) {
	d := bmcDevice("a", map[string]string{"ip": "10.0.0.1", "pcmk_host_list": "n2"})
	b := newBook(d)
	due := func(after time.Duration, members ...string) bool {
		return len(b.Due(t0.Add(after), d, members, time.Hour)) > 0
	}
	if !due(0, "n2") || due(0, "n1") {
		t.Error("a new device is not due for exactly its members")
	}
	for _, wait := range []time.Duration{firstRetry, 2 * firstRetry, 4 * firstRetry} {
		b.Record(t0, d, "n2", Evidence{Result: device.Result{Status: lrm.Error, RC: 1}})
		if due(wait-1, "n2") || !due(wait, "n2") {
			t.Errorf("an unreachable device is not due after %v", wait)
		}
	}
	b.Record(t0, d, "n2", Evidence{})
	if due(time.Hour-1, "n2") || !due(time.Hour, "n2") {
		t.Error("a device that answers is not due after the regular interval")
	}
	if b.Report(Target{Node: "n2", Incarnation: 2}); !due(0, "n2") {
		t.Error("it is not due after the node has restarted")
	}
}

// The watchdog resets the node in a moment, and then it has to be fenced.
func TestCrashedWatcher_DoesNotBlockItsDevice(t *testing.T) {
	config := api.FenceDevice{ID: "a", Agent: "fence_sbd", Params: map[string]string{"pcmk_host_list": "n2"}}
	d := NewDevice(config, catalogue.SBD().Capabilities())
	b, disks := newBook(d), []api.FenceDisk{{Path: "/dev/a", ID: "1"}}
	want(t, b.Judge(nil), "a n2 wrong blocked")
	b.Report(Target{Node: "n2", Incarnation: 1, Reported: true,
		Watcher: &api.SBDWatcher{Slot: "n2", Watchdog: "/dev/watchdog", Disks: disks, Crashed: true}})
	b.Record(t0, d, "n2",
		Evidence{Result: device.Result{Observation: &api.FenceObservation{Disks: disks, MessageLost: true}}})
	want(t, b.Judge(nil), "a n2 unverified")
	b.Report(Target{Node: "n2", Incarnation: 1}) // an older version says nothing of its watcher
	want(t, b.Judge(nil), "a n2 unverified")
}

func TestLoopbackAddress_OnDifferentHostsIsNoSharedOutlet(t *testing.T) {
	for address, verdicts := range map[string]string{
		"127.0.0.1": "a n1 unverified, b n2 unverified",
		"10.0.0.1":  "a n1 wrong blocked, b n2 wrong blocked",
	} {
		own := bmcDevice("a", map[string]string{"ip": address, "pcmk_host_list": "n1"})
		own.Banned = true // it runs on n2
		other := bmcDevice("b", map[string]string{"ip": address, "pcmk_host_list": "n2"})
		want(t, newBook(own, other).Judge(nil), verdicts)
	}
}
