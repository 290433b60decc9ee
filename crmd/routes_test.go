package crmd

import (
	"context"
	"encoding/json"
	"errors"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/crmd/controller"
	"github.com/holdfast-ha/holdfast/crmd/store"
	"github.com/holdfast-ha/holdfast/internal/ipc"
)

// guardedCIB has access control, and one user who may write everything.
const guardedCIB = `<cib epoch="5" num_updates="1" admin_epoch="0"><configuration>
<crm_config><cluster_property_set id="o"><nvpair id="o-1" name="enable-acl" value="true"/></cluster_property_set></crm_config>
<nodes><node id="1" uname="n1"/></nodes><resources/><constraints/>
<acls><acl_role id="boss"><acl_permission id="p" kind="write" xpath="/cib"/></acl_role><acl_target id="ann"><role id="boss"/></acl_target></acls>
</configuration><status/></cib>`

// guardedDaemon has this CIB and nothing else: a request that is not refused cannot be carried out.
func guardedDaemon(t *testing.T) *Daemon {
	t.Helper()
	doc, err := cibxml.Parse(guardedCIB)
	if err != nil {
		t.Fatal(err)
	}
	d := &Daemon{node: "n1"}
	d.snaps.latest.Store(&snapshot{doc: doc, next: make(chan struct{})})
	d.policy.snaps = &d.snaps
	return d
}

// ask makes a request as another node passes it on for a user, and returns the code of the refusal, 0 for an answer.
func ask(t *testing.T, d *Daemon, user, pattern, body string) int {
	t.Helper()
	method, path, _ := strings.Cut(pattern, " ")
	r := httptest.NewRequest(method, path, strings.NewReader(body))
	r.Header.Set("Holdfast-User", user)
	w := httptest.NewRecorder()
	d.clientHandler(true).ServeHTTP(w, r)
	if w.Code/100 == 2 {
		return 0
	}
	var e ipc.Error
	if err := json.Unmarshal(w.Body.Bytes(), &e); err != nil {
		t.Fatalf("%s: %v", pattern, err)
	}
	return e.Code
}

func TestSocket_RefusesAUserWithoutARoleEverythingThatNeedsARight(t *testing.T) {
	d := guardedDaemon(t)
	for _, r := range Routes() {
		switch {
		case r.Needs == ipc.Anyone:
		case r.Pattern == "GET "+api.PathMetrics: // an empty page: Prometheus shows that it may not read
		default:
			if code := ask(t, d, "carl", r.Pattern, "{}"); code != api.CodePermission {
				t.Errorf("%s: code %d", r.Pattern, code)
			}
		}
	}
}

// While the log changes its leader, a command that nothing was done for is carried out by the next one, and its user sees
// no error.
func TestToDC_TriesAgainWhatWasNotDone(t *testing.T) {
	snaps := &snapshots{}
	r := httptest.NewRequest("POST", api.PathCIB, nil)
	for _, c := range []struct {
		name              string
		acting, forwarded bool
		refusals          []error
		calls, code       int
	}{
		{"log without a leader", false, false, []error{&store.NotLeader{}, controller.ErrNotDC}, 3, 0},
		{"another node asks again", false, true, []error{&store.NotLeader{}}, 1, api.CodeNotConnected},
		{"no majority", true, false, []error{&store.NotLeader{}}, 1, 1},
		{"perhaps done", false, false, []error{store.ErrUncertain}, 1, 1},
	} {
		snaps.latest.Store(&snapshot{dc: "n1", leads: true, acting: c.acting, next: make(chan struct{})})
		calls := 0
		_, err := runOnDC(toDC{node: "n1", snaps: snaps, forwarded: c.forwarded}, r, nil, func(context.Context) (any, error) {
			calls++
			if calls <= len(c.refusals) {
				return nil, c.refusals[calls-1]
			}
			return "done", nil
		})
		code := 0
		if e := (*ipc.Error)(nil); errors.As(err, &e) {
			code = e.Code
		} else if err != nil {
			code = 1
		}
		if calls != c.calls || code != c.code {
			t.Errorf("%s: %d calls, then %v", c.name, calls, err)
		}
	}
}
