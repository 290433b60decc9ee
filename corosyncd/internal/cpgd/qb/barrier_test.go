package qb

import "testing"

func TestHoldEvents_WaitsUntilTheMarkedEventsAreRead(t *testing.T) {
	groupEvents, groupClient, _ := newRing(t)
	quorumEvents, _, _ := newRing(t)
	group := &Conn{events: groupEvents, maxBacklog: maxBacklog}
	quorum := &Conn{events: quorumEvents, maxBacklog: maxBacklog}
	const marked = 5 // so large that most are in the backlog, and the ring wraps
	for range marked {
		group.Notify(make([]byte, 400001), nil)
	}
	quorum.HoldEvents(group.MarkEvents())
	quorum.Notify([]byte("node list"), nil)
	quorum.Notify([]byte("verdict"), nil)
	group.Notify([]byte("after the mark"), nil)
	for i := range marked {
		if count, polls := quorum.takeEvents(); count != 0 || !polls {
			t.Fatalf("after %d group events, %d quorum events are sent, and polling is %t", i, count, polls)
		}
		if event, err := groupClient.read(); event == nil {
			t.Fatalf("cannot read group event %d: %v", i, err)
		}
		group.takeEvents()
	}
	if count, polls := quorum.takeEvents(); count != 2 || polls {
		t.Errorf("in the end, %d quorum events are sent, and polling is %t", count, polls)
	}
}
