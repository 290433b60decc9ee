package adopt

import (
	"os"
	"strings"
	"testing"
	"testing/fstest"
)

func TestRefuseDLM(t *testing.T) {
	for program, refused := range map[string]bool{"dlm_controld": true, "sshd": false} { // sshd has reused the pid
		root := t.TempDir()
		if err := refuseDLM(root, "n1"); err != nil {
			t.Fatalf("refused without a pid file: %v", err)
		}
		if err := os.CopyFS(root, fstest.MapFS{"run/dlm_controld/dlm_controld.pid": {Data: []byte("42\n")},
			"proc/42/comm": {Data: []byte(program + "\n")}}); err != nil {
			t.Fatal(err)
		}
		if err := refuseDLM(root, "n1"); (err != nil) != refused || refused && !strings.Contains(err.Error(), "n1") {
			t.Errorf("with %s: %v", program, err)
		}
	}
}
