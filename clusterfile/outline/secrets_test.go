package outline_test

import (
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/clusterfile/outline"
)

func TestHideFile_HidesSecretsInEveryNotation(t *testing.T) {
	hidden, values, err := outline.Secrets{Private: []string{"pin"}}.HideFile(`
[totem]
token = 3000 # was hush0
[[resource]]
id = "db"
params = { password = "hush1", pin = 424242, dsn = "host=a password=hush2" }
[[stonith]]
params.api_key = '''
hush3'''
[[xml]]
text = '<instance_attributes id="i"><nvpair id="n" value="hush4" name="passwd"/></instance_attributes>'
`)
	if err != nil || len(values) != 5 || strings.Contains(hidden, "hush") || strings.Contains(hidden, "424242") ||
		!strings.Contains(hidden, "token = 3000") || !strings.Contains(hidden, "host=a") {
		t.Errorf("found %q (%v) in\n%s", values, err, hidden)
	}
	if _, _, err := (outline.Secrets{}).HideFile("a = 1\npassword = hush"); err == nil ||
		err.Error() != "invalid TOML in line 2" {
		t.Errorf("an invalid file: %v", err)
	}
}
