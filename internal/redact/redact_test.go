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
		"login with password: hunter2 failed":      "login with password: (secret) failed",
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

func TestText_KnowsThePasswordOptionsOfPrograms(t *testing.T) {
	for _, pattern := range []string{
		"mysqldump -u root -p% -P 3306 shop",
		"/usr/bin/ipmitool -I lanplus -U admin -P % -p 623 chassis status",
		"sshpass -p % ssh -p 22 host",
		"redis-cli -h db -a % ping; ls -a /tmp",
		"fence_ipmilan -a 10.0.0.1 -l admin -p % -o status",
		"curl -s -u me:% https://host:8443/",
		"curl -H 'Authorization: Bearer %' https://host/",
		"ldapsearch -x -w % -b dc=shop",
		"snmpget -v2c -c % pdu",
		"redis-server --requirepass % --port 6379",
		"keytool -storepass % -list",
		"env MYSQL_PWD=% DB_PASS=% AWS_ACCESS_KEY=% PWD=/tmp app",
		`{"user": "me", "password": "%"}`,
		"db:\n  password: %\n",
	} {
		got := Text(strings.ReplaceAll(pattern, "%", "calvin"), nil)
		if strings.ReplaceAll(got, `"`, "") != strings.NewReplacer("%", Placeholder, `"`, "").Replace(pattern) {
			t.Errorf("%s\n got %s", pattern, got)
		}
	}
	for _, text := range []string{"mkdir -p /srv; mysql -p shop", "cannot read the password: permission denied",
		"  token: 3000", "fsck --bypass all", "op key=db_start_0 bypass=1", "ssh -p 22 host",
		"token-service: move from n2 to n1, vault-secrets: n1 was lost",
		"fence_ipmilan: failed; mkdir -p /run/x"} {
		if got := Text(text, nil); got != text {
			t.Errorf("%s\n got %s", text, got)
		}
	}
}

func TestRedactor_DoesNotRevealAShortSecretByReplacingItEverywhere(t *testing.T) {
	var r Redactor
	r.AddSecrets("root", "1000", "node1", "pa55", "online", "xKqPzm", "correcthorsebattery")
	r.AddPublicNames("node1")
	for text, want := range map[string]string{
		"root on node1 is online after 1000 ms": "",
		"disk pa550 has failed":                 "",
		"password=root user=root":               "password=(secret) user=root",
		"the password 'online' was refused":     "the password '(secret)' was refused",
		"called with pa55, then xKqPzm":         "called with (secret), then (secret)",
		"app -xcorrecthorsebattery":             "app -x(secret)",
	} {
		if got := r.Text(text); got != cmp.Or(want, text) {
			t.Errorf("%s\n got %s", text, got)
		}
	}
}

func TestAgentOutput_HidesPlainWordsButNotTheUserName(t *testing.T) {
	params := map[string]string{"username": "admin", "password": "admin", "community": "public"}
	got := AgentOutput("admin cannot use public or republic", params, IsSecretName)
	if want := "admin cannot use (secret) or republic"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestJSON_HidesValuesAndKeepsKeys(t *testing.T) {
	var r Redactor
	r.AddSecrets("hunter2", `a"b<c`)
	got := string(r.JSON([]byte(`{"hunter2": ["with hunter2", "a\"b\u003cc", "\\"], "n": 1} "unfinished`)))
	if want := `{"hunter2": ["with (secret)", "(secret)", "\\"], "n": 1} "unfinished`; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
