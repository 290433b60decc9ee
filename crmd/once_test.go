package crmd

import (
	"context"
	"errors"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/crmd/controller"
	"github.com/holdfast-ha/holdfast/crmd/store"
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
	t.Parallel()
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
			version := strings.TrimSuffix(v.Version, "0") // the status changes meanwhile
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
		dc := toDC{node: "n2", snaps: snaps, once: &once{log: &doubtful{}}, client: func(node string) *ipc.Client {
			silent.lost = func() {}
			return ipc.NewClientOn(node, silent)
		}}
		err := commitOnDC(dc, httptest.NewRequest(http.MethodPost, api.PathCIB, nil), nil)
		if ipcCode(err) != api.CodeTimeout || !strings.Contains(err.Error(), "may have been made") {
			t.Errorf("%v", err)
		}
	})
}

// doubtful is the log of a node that has not applied a request, and says what became of it only when it is asked for certain.
type doubtful struct {
	version string
	err     error
	asked   store.Point
}

func (*doubtful) Point() store.Point { return store.Point{Epoch: 3, Index: 70} }

func (*doubtful) Made(string) (string, bool) { return "", false }

func (d *doubtful) Fate(_ context.Context, _ string, sent store.Point) (string, bool, error) {
	d.asked = sent
	return d.version, d.version != "", d.err
}

// twoNodes is n2, which passes changes on to n1. There they are made by a function.
func twoNodes(log requestLog, way *lossy, change func(context.Context, string) (any, error)) toDC {
	here, there := &snapshots{}, &snapshots{}
	here.latest.Store(&snapshot{dc: "n1", next: make(chan struct{})})
	there.latest.Store(&snapshot{dc: "n1", leads: true, next: make(chan struct{})})
	n1 := toDC{node: "n1", snaps: there, forwarded: true, once: &once{log: log, open: make(map[string]chan struct{})}}
	way.to = func() http.Handler {
		return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			v, err := writeOnDC(n1, r, nil, write[any]{commit: change})
			finish(w, v, err)
		})
	}
	return toDC{node: "n2", snaps: here, once: &once{log: log}, client: func(node string) *ipc.Client { return ipc.NewClientOn(node, way) }}
}

// A repetition is refused just because the first try was made. So a refusal counts only from a DC that knows that it was not.
func TestChange_IsNotRefusedWhileItMayHaveBeenMade(t *testing.T) {
	for name, c := range map[string]struct {
		log  doubtful
		code int
	}{
		"it is committed late":       {doubtful{version: "0.5.0"}, 0},
		"the DC cannot tell":         {doubtful{err: store.ErrUncertain}, api.CodeTimeout},
		"it is known to have failed": {doubtful{}, api.CodeNoSuchObject},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				n2 := twoNodes(&c.log, &lossy{lost: func() {}}, func(context.Context, string) (any, error) {
					return nil, ipc.Errorf(api.CodeNoSuchObject, "no such object")
				})
				err := commitOnDC(n2, httptest.NewRequest(http.MethodPost, api.PathCIB, nil), nil)
				if ipcCode(err) != c.code || c.code == 0 && err != nil {
					t.Errorf("the answer is %v, and should have the code %d", err, c.code)
				}
				if c.log.asked != c.log.Point() {
					t.Errorf("the DC has looked for the request after %v", c.log.asked)
				}
			})
		})
	}
}

func TestChange_OutlastsATemporaryRefusal(t *testing.T) {
	for refusals, code := range map[int]int{3: 0, 1 << 30: api.CodeNoQuorum} {
		synctest.Test(t, func(t *testing.T) {
			n2 := twoNodes(&doubtful{}, &lossy{}, func(context.Context, string) (any, error) {
				if refusals--; refusals < 0 {
					return nil, nil
				}
				return nil, controller.Temporary{Err: ipc.Errorf(api.CodeNoQuorum, "read-only")}
			})
			err := commitOnDC(n2, httptest.NewRequest(http.MethodPost, api.PathCIB, nil), nil)
			if ipcCode(err) != code || code == 0 && err != nil {
				t.Errorf("the answer is %v, and should have the code %d", err, code)
			}
		})
	}
}

// hungDC accepts a request, and never answers.
type hungDC struct{ accepted func() }

func (h hungDC) RoundTrip(r *http.Request) (*http.Response, error) {
	h.accepted()
	<-r.Context().Done()
	return nil, r.Context().Err()
}

func TestChange_GoesToTheSuccessorOfAHungDC(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		commits := 0
		n2 := twoNodes(&doubtful{}, &lossy{}, func(context.Context, string) (any, error) { commits++; return nil, nil })
		var status api.CRMStatus
		status.View.Members = []api.Member{{Name: "n1", Incarnation: 1}, {Name: "n3", Incarnation: 1}}
		n2.snaps.latest.Store(&snapshot{dc: "n3", status: status, next: make(chan struct{})})
		elect := func() { close(n2.snaps.latest.Swap(&snapshot{dc: "n1", status: status}).next) }
		clients := map[string]*ipc.Client{"n1": n2.client("n1"), "n3": ipc.NewClientOn("n3", hungDC{elect})}
		n2.client = func(node string) *ipc.Client { return clients[node] }
		err := commitOnDC(n2, httptest.NewRequest(http.MethodPost, api.PathCIB, nil), nil)
		if err != nil || commits != 1 {
			t.Errorf("%d commits: %v", commits, err)
		}
	})
}
