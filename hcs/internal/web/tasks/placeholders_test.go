package tasks

import (
	"strings"
	"testing"
)

func TestMaskFile_HidesSecretsAndRestoresThem(t *testing.T) {
	const text = `[totem]
token = 1000 # was hunter2
[[stonith]]
id = "a"
params = { username = "admin", password = "admin", passwd = 'x"y', secret = "q\"z", dsn = "host=h password=s3cr3t" }
[[resource]]
params = { command = "env DB_PASSWORD=\"in quotes\" sleep 9", start = "app passwor\u0064=escaped" }
[[xml]]
text = '''<nvpair name="password" value="hunter2"/>'''
`
	x := &secrets{}
	x.add([]string{"admin", `x"y`, `q"z`, "s3cr3t", "hunter2", `"in quotes"`, "escaped"})
	m, err := x.maskFile(text)
	if err != nil {
		t.Fatal(err)
	}
	for _, secret := range []string{`password = "admin"`, `x"y`, `q\"z`, "s3cr3t", "hunter2", "in quotes", "escaped"} {
		if strings.Contains(m.text, secret) {
			t.Errorf("%s is shown in:\n%s", secret, m.text)
		}
	}
	if !strings.Contains(m.text, `username = "admin"`) || !strings.Contains(m.text, "token = 1000") ||
		!strings.Contains(m.text, "sleep 9") {
		t.Errorf("more than the secrets is hidden:\n%s", m.text)
	}
	if restored, err := m.restoreSecrets(m.text); err != nil || restored != text {
		t.Errorf("%v, restored:\n%s", err, restored)
	}
	for _, edit := range []string{`password = "(secret:99)"`, `password = '(secret:2)'`} {
		if _, err := m.restoreSecrets(edit); err == nil {
			t.Errorf("%s was accepted", edit)
		}
	}
}
