package service

import (
	"context"
	"log/slog"
	"testing"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/corosyncd/internal/vsync"
)

// recorder is a client's connection, and a corosyncd whose node ids have a gap.
type recorder struct {
	responses  []message
	pid        int32
	isReleased func() bool
}

func (r *recorder) PID() int32                        { return r.pid }
func (*recorder) MarkEvents() func() bool             { return func() bool { return false } }
func (r *recorder) HoldEvents(isReleased func() bool) { r.isReleased = isReleased }
func (r *recorder) isHeld() bool                      { return r.isReleased != nil && !r.isReleased() }

func (r *recorder) Respond(response []byte) { r.responses = append(r.responses, response) }
func (*recorder) Notify(_, _ []byte)        {}
func (*recorder) PauseMulticasts(bool)      {}
func (*recorder) Close(error)               {}

func (*recorder) Call(_ context.Context, _, _ string, _, out any) error {
	if entries, isCmap := out.(*[]api.CmapEntry); isCmap {
		*entries = []api.CmapEntry{{Key: "nodelist.node.0.nodeid", Type: "u32", Value: "1"},
			{Key: "nodelist.node.6.nodeid", Type: "u32", Value: "7"}}
	}
	return nil
}

func newServer() *Server {
	s := New(Config{Machine: vsync.Config{Self: vsync.Node{ID: 1, Run: 1}, Window: 1 << 20}, Corosync: &recorder{},
		Expel: func(api.NodeID, string) {}, Log: slog.New(slog.DiscardHandler),
		AccessKeys: func() []string { return []string{"uidgid.config.gid.50"} }})
	s.SetView(&api.View{Members: []api.Member{{ID: 1}}, Nodes: []api.ConfiguredNode{{ID: 1, Addrs: []string{"::1"}}}})
	return s
}

func TestAdmits(t *testing.T) {
	for ids, want := range map[[2]uint32]bool{{0, 9}: true, {9, 0}: true, {9, 50}: true, {50, 9}: false} {
		if got := newServer().Admits(ids[0], ids[1]); got != want {
			t.Errorf("uid and gid %v: admitted is %t", ids, got)
		}
	}
}

func TestNodeListHasNoGaps(t *testing.T) {
	keys, _ := newServer().fetchKeys(t.Context(), false)
	if id := keys["nodelist.node.1.nodeid"].bits(); id != 7 {
		t.Errorf("the second node has id %d, want 7", id)
	}
}

func FuzzRequest(f *testing.F) {
	for i, name := range Names {
		for id, r := range routes[name] {
			for _, size := range []int{requestHeader, max(r.size, requestHeader), 400} {
				request := make(message, size).put32(0, id)
				f.Add(uint8(i), []byte(request))
				hostile := make(message, size)
				for at := range hostile {
					hostile[at] = 0xff
				}
				f.Add(uint8(i), []byte(hostile.put32(0, id)))
			}
		}
	}
	f.Fuzz(func(t *testing.T, index uint8, request []byte) {
		name, conn := Names[int(index)%len(Names)], &recorder{}
		session := newServer().Open(t.Context(), name, conn)
		defer session.Close()
		session.Handle(make([]byte, 168)) // joins a group
		session.Handle(request)
		isMulticast := name == CPG && len(request) >= 40 && message(request).u32(0) == 2
		if len(conn.responses) != 2 && !isMulticast {
			t.Errorf("%d responses to two requests", len(conn.responses))
		}
	})
}
