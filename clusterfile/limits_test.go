package clusterfile

import (
	"fmt"
	"strings"
	"syscall"
	"testing"
	"time"
)

func TestParse_RefusesAbsurdNestingAtOnce(t *testing.T) {
	const levels = 100_000
	for name, text := range map[string]string{
		"lists":         "a = " + strings.Repeat("[", levels) + strings.Repeat("]", levels),
		"tables":        "a = " + strings.Repeat("{a = ", levels) + "1" + strings.Repeat("}", levels),
		"a dotted key":  strings.Repeat("a.", levels) + "a = 1",
		"quoted keys":   strings.Repeat(`"a".`, levels) + "a = 1",
		"a header":      "[" + strings.Repeat("a . ", levels) + "a]",
		"many headers":  strings.Repeat("[a]\n", 2) + "[" + strings.Repeat("a.", levels) + "a]",
		"never closed":  "a = " + strings.Repeat("[", levels),
		"lists in text": "text = \"\"\"[\"[\"\"\"\nb = " + strings.Repeat("[", levels),
	} {
		begin := cpu(t)
		_, err := Parse("c.toml", []byte("# [[[[\n"+text))
		if err == nil || !strings.Contains(err.Error(), "nested more than 32 levels deep") || !strings.HasPrefix(err.Error(), "c.toml:") {
			t.Errorf("%s: %.200v", name, err)
		}
		if took := cpu(t) - begin; took > 5*time.Second {
			t.Errorf("%s: took %s", name, took)
		}
	}
}

// cpu is the processor time that this process has used: a busy machine does not make it longer.
func cpu(t *testing.T) time.Duration {
	t.Helper()
	var u syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &u); err != nil {
		t.Fatal(err)
	}
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}

func TestParse_RefusesWhatIsTooLarge(t *testing.T) {
	_, err := Parse("c.toml", []byte(strings.Repeat("# a comment\n", 1_000_000)))
	if err == nil || err.Error() != "c.toml: is larger than 8 MiB" {
		t.Errorf("%.300v", err)
	}
}

func TestParse_AnswersAtOnceWhereEverythingIsTooMuch(t *testing.T) {
	var keys, nodes strings.Builder
	for i := range 50_000 {
		fmt.Fprintf(&keys, "k%d = 1\n", i)
		fmt.Fprintf(&nodes, "[[node]]\nname = \"n%d\"\n", i)
	}
	for text, want := range map[string]string{keys.String(): "c.toml: has 49", nodes.String(): "there are 50000 nodes, the limit is 384"} {
		begin := cpu(t)
		_, err := Parse("c.toml", []byte(text))
		if err == nil || !strings.Contains(err.Error(), want) || strings.Count(err.Error(), "\n") > 1100 {
			t.Errorf("%.300v, want %s", err, want)
		}
		if took := cpu(t) - begin; took > 20*time.Second {
			t.Errorf("took %s", took)
		}
	}
}

func TestParse_BracketsInTextAndCommentsAreNoLevels(t *testing.T) {
	deep := strings.Repeat("[{a.", 100)
	text := "# " + deep + "\n[cluster]\nname = \"a\" # " + deep + "\n[[node]]\nname = \"a\"\nid = 1\nlinks = [\"10.0.0.1\"]\nattributes = { a = '" + deep + "', b = \"" + deep + "\" }\n" +
		strings.Repeat("[[tag]]\nid = \"1.2.3\"\n", 50)
	if _, err := Parse("c.toml", []byte(text)); err != nil {
		t.Error(err)
	}
}
