package failover

import (
	"fmt"
	"strings"
	"testing"
)

// mysql and redis record their primary in a cluster property, and ignore an error.
func TestAgentWrite_WaitsForTheFenceWithinItsTimeout(t *testing.T) {
	w := start(t, 2, 1)
	n1 := w.Node("n1")
	w.awaitVoters()
	w.runShell(n1, "crm_resource -r power -p pcmk_host_list -v n1")
	w.Idle()
	w.lose(w.Node("n2"))
	w.awaitOutput(n1, "hcs status", "until the missing nodes are fenced")
	runAsAgent := func(timeoutMs int, script string) string {
		return fmt.Sprintf("OCF_RESOURCE_INSTANCE=db OCF_RESKEY_CRM_meta_timeout=%d setsid -w sh -c '%s'",
			timeoutMs, script)
	}
	out := w.runShell(n1, runAsAgent(600000, "crm_attribute -n primary -v n1")+" &\n"+
		runAsAgent(2000, "crm_attribute -n impatient -v 1; echo status=$?")+`
		hcs stonith update power pcmk_host_list="n1 n2"; wait $!; crm_attribute -n primary -G`)
	if !strings.Contains(out, "status=106") || !strings.Contains(out, "value=n1") {
		t.Errorf("only the write with a short timeout should fail:\n%s", out)
	}
}
