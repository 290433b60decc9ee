package crmd

import (
	"errors"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/internal/ipc"
)

// lossy is the way to another node. What it is asked first it does, but nobody hears the answer.
type lossy struct {
	to   func() http.Handler
	lost func() // called when the first answer is lost; nil afterwards
}

func (l *lossy) RoundTrip(r *http.Request) (*http.Response, error) {
	w := httptest.NewRecorder()
	http.StripPrefix(pathClient, l.to()).ServeHTTP(w, r)
	if l.lost != nil {
		l.lost()
		l.lost = nil
		return nil, errors.New("connection reset by peer")
	}
	return w.Result(), nil
}

// A command does not say that a resource exists already because the DC has made it, and was lost before it could say so.
func TestChange_IsMadeOnceAlthoughItsAnswerIsLost(t *testing.T) {
	for _, c := range []struct {
		name string
		lost func(c *testCluster)
	}{
		{"the connection breaks", func(*testCluster) {}},
		{"the DC dies", func(c *testCluster) { c.node("n1").kill(); c.views("n2", "n3") }},
	} {
		t.Run(c.name, func(t *testing.T) {
			cluster := newCluster(t, 3)
			cluster.up()
			n2 := cluster.node("n2")
			way := &lossy{lost: func() { c.lost(cluster) }}
			ask := cibRoutes{control: &n2.d.control, dc: toDC{node: "n2", snaps: &n2.d.snaps, once: &n2.d.once, client: func(node string) *ipc.Client {
				way.to = func() http.Handler { return cluster.node(node).d.clientHandler(true) }
				return ipc.NewClientOn(node, way)
			}}}
			body := `{"op": "create", "section": "resources", "client": "test", "input": "<primitive id='d1' class='ocf' provider='test' type='Journal'/>"}`
			v, err := ask.cib(httptest.NewRequest(http.MethodPost, api.PathCIB, strings.NewReader(body)))
			if err != nil {
				t.Fatal(err)
			}
			if way.lost != nil {
				t.Fatal("n2 did not ask the DC")
			}
			out, err := n2.cib(api.CIBRequest{Op: "query", Local: true, Section: "resources"})
			version := strings.TrimSuffix(v.(*api.CIBReply).Version, "0") // the status changes meanwhile
			if err != nil || strings.Count(out.XML, "<primitive ") != 1 || !strings.HasPrefix(out.Version, version) {
				t.Errorf("%+v, %v; the answer was %+v", out, err, v)
			}
		})
	}
}

// Nobody answers any more after the DC was asked. It is not said that nothing was done.
func TestChange_SaysThatItMayHaveBeenMade(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		snaps := &snapshots{}
		snaps.latest.Store(&snapshot{dc: "n1", next: make(chan struct{})})
		silent := &lossy{to: http.NotFoundHandler}
		dc := toDC{node: "n2", snaps: snaps, client: func(node string) *ipc.Client {
			silent.lost = func() {}
			return ipc.NewClientOn(node, silent)
		}}
		_, err := dc.change(httptest.NewRequest(http.MethodPost, api.PathCIB, nil), nil, nil, nil, nothing)
		if ipcCode(err) != api.CodeTimeout || !strings.Contains(err.Error(), "may have been made") {
			t.Errorf("%v", err)
		}
	})
}
