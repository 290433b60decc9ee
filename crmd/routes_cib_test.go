package crmd

import (
	"net/http"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/api"
)

func TestQuery_OmitsTheHistoryOnRequest(t *testing.T) {
	cluster := newCluster(t, 2)
	cluster.up()
	create := api.CIBRequest{Op: "create", Section: "resources",
		Input: `<primitive id="d1" class="ocf" provider="test" type="Journal"/>`}
	if _, err := cluster.nodes[0].cib(create); err != nil {
		t.Fatal(err)
	}
	for _, n := range cluster.nodes {
		query := func(params string, latest bool) string {
			var reply api.CIBReply
			err := n.client.CallRaw(t.Context(), http.MethodPost, api.PathCIB+"?"+params,
				api.CIBRequest{Op: "query", Latest: latest}, &reply, &reply.XML)
			if err != nil || reply.Version == "" {
				t.Fatalf("%s, %s: version %q, error %v", n.name, params, reply.Version, err)
			}
			return reply.XML
		}
		cluster.until(n.name+" has d1 and its history", func() bool {
			text := query(api.CIBParamRaw+"=1", false)
			return strings.Contains(text, "<lrm_rsc_op ") && strings.Contains(text, `<primitive id="d1"`)
		})
		for _, latest := range []bool{false, true} { // with true, the follower forwards the request
			text := query(api.CIBParamRaw+"=1&"+api.CIBParamNoHistory+"=1", latest)
			if strings.Contains(text, "<lrm") || strings.Count(text, "<node_state ") != 2 ||
				!strings.Contains(text, `<primitive id="d1"`) {
				t.Errorf("%s, latest=%v: %s", n.name, latest, text)
			}
		}
	}
}
