package verb

import (
	"strings"
	"testing"
)

func TestPrinted_SaysWhatToTypeAndKeepsPasswords(t *testing.T) {
	for line, want := range map[string]string{
		"resource delete web –force":                "–force contains a typographic dash; type: --force",
		"–-cib x.xml status":                        "–-cib contains a typographic dash; type: --cib",
		"—f x.xml status":                           "—f contains a typographic dash; type: -f",
		"constraint colocation a with b –10":        "–10 contains a typographic dash; type: -10",
		"constraint colocation a with b −INFINITY":  "−INFINITY contains a typographic dash; type: -INFINITY",
		"resource enable web–clone":                 "web–clone contains a typographic dash; type: web-clone",
		"stonith create f x password=“secret”":      "password contains typographic quotes; the shell recognizes only \" and '",
		"stonith create f x password=–secret":       "password contains a typographic dash; type: password=-...",
		"resource create a b description=day–night": "",
		"resource delete web --force":               "",
	} {
		if got := Printed(strings.Fields(line)); got != want {
			t.Errorf("%s:\n got %s\nwant %s", line, got, want)
		}
	}
}
