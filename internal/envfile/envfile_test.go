package envfile

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func parse(text string) (pairs, problems string) {
	variables, skipped := Parse("f", text, func(name string) string { return map[string]string{"PATH": "/bin"}[name] })
	var list []string
	for _, v := range variables {
		list = append(list, fmt.Sprintf("%d:%s=%s", v.Line, v.Name, v.Value))
	}
	return strings.Join(list, "|"), fmt.Sprint(skipped)
}

func TestParse_ReadsFilesAsPeopleSaveThem(t *testing.T) {
	for text, want := range map[string]string{
		"A=1\nB=2":                           "1:A=1|2:B=2",
		"\ufeffA=1\r\n\r\nB=\"2\"\r\n":       "1:A=1|3:B=2",
		"\xff\xfeA\x00=\x001\x00\n\x00":      "1:A=1",
		"A=1\rB=2\r":                         "1:A=1|2:B=2",
		"# it's\n; c\n  A = two words  \nB=": "3:A=two words|4:B=",
		`A="a \"b\" \n" # note`:              `1:A=a "b" \n`,
		`A='$x \'`:                           `1:A=$x \`,
		"A=pa$sw#rd #1's":                    "1:A=pa$sw#rd #1's",
		"A=\"1\n2\"\nB=3\\\n4\nC=5":          "1:A=1\n2|3:B=34|5:C=5",
		"export A=1 # note\nexport\tB='x y'": "1:A=1|2:B=x y",
		"export A=1; export B=2\nC=3":        "1:A=1|1:B=2|2:C=3",
		"A=1\nexport A\nexport B=\"${A}$A\"": "1:A=1|3:B=11",
		"export A='$PATH'\\$PATH":            "1:A=$PATH$PATH",
		"PATH=$PATH:/opt/bin":                "1:PATH=/bin:/opt/bin",
	} {
		if got, problems := parse(text); got != want || problems != "[]" {
			t.Errorf("%q: got %q and %s, want %q", text, got, problems, want)
		}
	}
}

func TestParse_SkipsABadLineWithoutShowingItsValue(t *testing.T) {
	for line, want := range map[string]string{
		`B="secret`:           "f:2: invalid value of B: the closing quote is missing",
		"export B=$(secret)":  "f:2: invalid value of B: only $NAME",
		"export B=1 C=secret": "f:2: invalid value of B: quote a value with blanks",
		"B=secret\x00":        "f:2: invalid value of B: it contains a NUL byte",
		". /etc/secret":       "f:2: invalid line: use NAME=VALUE",
	} {
		got, problems := parse("A=1\n" + line + "\nD=4\n")
		if got != "1:A=1|3:D=4" || !strings.Contains(problems, want) || strings.Contains(problems, "secret") {
			t.Errorf("%q: got %q and %s, want %s", line, got, problems, want)
		}
	}
}

func TestApply_LetsLaterFilesOverrideAndKeepsTheSupervisorsVariables(t *testing.T) {
	root := t.TempDir()
	for path, text := range map[string]string{
		"etc/sysconfig/pacemaker": "SITE=a\nPROXY=a\nNOTIFY_SOCKET=a\n",
		"etc/default/pacemaker":   "PROXY=b\nwhat\n",
		"etc/default/holdfast":    "export PROXY=${PROXY}c\n",
	} {
		path = filepath.Join(root, path)
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	for _, name := range []string{"SITE", "PROXY", "NOTIFY_SOCKET"} {
		t.Setenv(name, "inherited")
	}
	problems := Apply(root)
	if got := os.ExpandEnv("$SITE $PROXY $NOTIFY_SOCKET"); got != "a bc inherited" {
		t.Errorf("the environment is %q", got)
	}
	if len(problems) != 1 || !strings.HasPrefix(problems[0].Error(), "/etc/default/pacemaker:2: ") {
		t.Errorf("the problems are %v", problems)
	}
}

func TestMerge_KeepsTheLastValue(t *testing.T) {
	if got := fmt.Sprint(Merge([]string{"A=1", "B=1"}, nil, []string{"A=2=3"})); got != "[A=2=3 B=1]" {
		t.Error(got)
	}
}

func FuzzParse(f *testing.F) {
	f.Add("export A=\"$B\\\n\" # c\nD='e'f;\\")
	f.Fuzz(func(t *testing.T, text string) {
		variables, _ := Parse("f", text, func(string) string { return "" })
		for _, v := range variables {
			if v.Name == "" || v.Line < 1 {
				t.Errorf("%q has %+v", text, v)
			}
		}
	})
}
