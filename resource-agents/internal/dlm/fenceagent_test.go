package dlm

import (
	"errors"
	"testing"

	"github.com/holdfast-ha/holdfast/resource-agents/ocf"
)

func TestCheckFenceAgent_DetectsTheDaemonOfDLMService(t *testing.T) {
	own := []byte("LANG=C\x00PATH=/run/resource-agents/controld-dlm.bin:/usr/sbin\x00")
	foreign := []byte("LANG=C\x00PATH=/usr/local/sbin:/usr/sbin\x00NOTIFY_SOCKET=/run/systemd/notify\x00")
	for name, c := range map[string]struct {
		state daemonState
		want  ocf.Code
	}{
		"started by the agent": {daemonState{environ: own, hasLockspaces: true}, ocf.Success},
		"started by systemd":   {daemonState{environ: foreign}, ocf.ErrGeneric},
		"the same, in use":     {daemonState{environ: foreign, hasLockspaces: true}, ocf.Degraded},
		"another fence agent":  {daemonState{environ: foreign, config: []byte("fence_all /bin/x\n")}, ocf.Success},
		"commented out":        {daemonState{environ: foreign, config: []byte("#fence_all x\n")}, ocf.ErrGeneric},
	} {
		got := ocf.Success
		if err, failed := errors.AsType[*ocf.Error](checkFenceAgent(c.state)); failed {
			got = err.Code
		}
		if got != c.want {
			t.Errorf("%s: exit code %d, want %d", name, got, c.want)
		}
	}
}
