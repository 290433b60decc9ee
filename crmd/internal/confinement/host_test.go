package confinement

import (
	"fmt"
	"strings"
	"testing"
)

func TestFindReplicaHost_BelievesOnlyAClusterNodeThatRunsTheContainer(t *testing.T) {
	const history = `<node_state id="2" uname="n2" %s><lrm><lrm_resources><lrm_resource id="%s">
<lrm_rsc_op id="%[2]s_last_0" operation="%s" op-status="0" rc-code="%d"/>
</lrm_resource></lrm_resources></lrm></node_state></status>`
	for _, c := range []struct {
		node, attribute, container, task string
		rc                               int
		want                             string
	}{
		{"cache-0", "", "cache-podman-0", "start", 0, "n2"},
		{"cache-0", "", "cache-podman-0", "monitor", 0, "n2"},
		{"cache-0", "", "cache-podman-0", "monitor", 7, ""},
		{"cache-0", "", "cache-podman-0", "stop", 0, ""},
		{"cache-1", "", "cache-podman-0", "start", 0, ""},
		{"cache-0", `remote_node="true"`, "cache-podman-0", "start", 0, ""},
		{"web-0", "", "web-podman-0", "start", 0, ""}, // there is no such bundle
		{"cache", "", "cache-podman-0", "start", 0, ""},
	} {
		status := fmt.Sprintf(history, c.attribute, c.container, c.task, c.rc)
		doc := parse(t, strings.Replace(bundleDocument, "</status>", status, 1))
		if got := FindReplicaHost(doc, c.node); got != c.want {
			t.Errorf("%+v: got %q", c, got)
		}
	}
	if got := FindReplicaHost(nil, "cache-0"); got != "" {
		t.Errorf("without a configuration: got %q", got)
	}
}
