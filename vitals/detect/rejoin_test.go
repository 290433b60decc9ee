package detect

import (
	"slices"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/api"
)

func TestNetwork_TheAlarmAboutALostNodeEndsWhenItIsBack(t *testing.T) {
	m, now := New("n1", nil), time.Unix(1e9, 0)
	sample := func(silent int64, lost ...api.LostPeer) (raised bool) {
		now = now.Add(time.Second)
		m.Step(now, Sampled{&api.Vitals{At: now.UnixMilli(), Lost: lost, Heartbeat: api.HeartbeatVitals{Known: true,
			Token: 1000, Links: []api.LinkVitals{{Node: "n2", Up: silent < 1000, Silent: silent}}}}})
		return slices.ContainsFunc(m.Alarms(), func(a api.Alarm) bool { return a.Subject == "n2" })
	}
	if !sample(1000, api.LostPeer{Node: "n2", Silent: 1000}) || !sample(2000) {
		t.Fatal("there is no alarm while the node is away")
	}
	if sample(50) {
		t.Error("the alarm outlasts its cause")
	}
}

func TestLinkFlap_LossesOfANodeAreNoFlaps(t *testing.T) {
	m, now := New("n1", nil), time.Unix(1e9, 0)
	for range 5 {
		now = now.Add(5 * time.Second)
		m.Step(now, Sampled{&api.Vitals{At: now.UnixMilli(), Lost: []api.LostPeer{{Node: "n2"}},
			Heartbeat: api.HeartbeatVitals{Known: true, Token: 1000, Links: []api.LinkVitals{{Node: "n2", Flaps: 1}}}}})
	}
	if slices.ContainsFunc(m.Alarms(), func(a api.Alarm) bool { return a.Name == "link.flap" }) {
		t.Errorf("%+v", m.Alarms())
	}
}
