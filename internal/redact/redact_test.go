package redact

import (
	"cmp"
	"strings"
	"testing"
)

func TestArgs_HidesSecrets(t *testing.T) {
	isSecret := func(name string) bool { return strings.Contains(name, "passw") || strings.Contains(name, "token") }
	for line, want := range map[string]string{
		"hcs|stonith|update|f|password=x y|ip=1":            "hcs stonith update f password=(secret) ip=1",
		"hcs|stonith|update|f|password=":                    "hcs stonith update f password=",
		"hcs|resource|update|r|dsn=host=a password=x":       "hcs resource update r 'dsn=host=a password=(secret)'",
		"hcs|resource|update|r|url=pg://me:x@y@db/shop":     "hcs resource update r url=pg://me:(secret)@db/shop",
		"hcs|cluster|join|--token|x":                        "hcs cluster join --token (secret)",
		"crm_resource|-v|x|-r|f|-p|passwd":                  "crm_resource -v (secret) -r f -p passwd",
		"crm_resource|-r|f|-ppasswd|-vx":                    "crm_resource -r f -ppasswd -v(secret)",
		"crm_resource|--set-parameter=passwd|--parameter=x": "crm_resource --set-parameter=passwd --parameter=(secret)",
		"crm_attribute|--name|passwd|--update|-x":           "crm_attribute --name passwd --update (secret)",
		"crm_attribute|-n|standby|-v|on":                    "crm_attribute -n standby -v on",
		"crm|resource|param|f|set|passwd|x":                 "crm resource param f set passwd (secret)",
		"cibsecret|set|db|pin|x":                            "cibsecret set db pin (secret)",
		"crm|resource|secret|db|set|pin|x":                  "crm resource secret db set pin (secret)",
		`cibadmin|-M|-X|<nvpair id="p" value="x"/>`:         "cibadmin -M -X (XML)",
		"hcs|node|attribute|n1|note=a\x1b[2Jb":              `hcs node attribute n1 "note=a\x1b[2Jb"`,
	} {
		if got := Join(Args(strings.Split(line, "|"), isSecret)); got != want {
			t.Errorf("%q\n got %s\nwant %s", line, got, want)
		}
	}
}

func TestText_HidesTheLongestValueFirst(t *testing.T) {
	got := Text("login with hunter22 as abc", []string{"hunter", "hunter22", "abc"})
	if want := "login with (secret) as abc"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestText_HidesTheSecretsOfACommandLine(t *testing.T) {
	for text, want := range map[string]string{
		"env API_TOKEN=abc app --token=def":        "env API_TOKEN=(secret) app --token=(secret)",
		"app --password abc --db-secret 'd e' run": "app --password (secret) --db-secret (secret) run",
		`x = "env DB_PASSWORD=\"a b\" app"`:        `x = "env DB_PASSWORD=(secret) app"`,
		`x = "sh -c \"app passwd=a\\b\" run"`:      `x = "sh -c \"app passwd=(secret)\" run"`,
		"app --password-file /etc/pw":              "",
		"psql --no-password shop":                  "",
		"psql --password --host db":                "",
		"started token=1.65s token_coefficient=65": "",
	} {
		if got := Text(text, nil); got != cmp.Or(want, text) {
			t.Errorf("%s\n got %s", text, got)
		}
	}
}
