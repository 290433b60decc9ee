package judge

import (
	"fmt"
	"testing"
)

func TestFindRemedies_AssertsOnlyWhatIsTrue(t *testing.T) {
	const (
		confirm = "see hcs stonith history; if you have made sure that n2 is off: hcs stonith confirm n2"
		unblock = "start n2; or, if you are certain that it is off and stays off: hcs quorum unblock"
		start   = "why: hcs explain n2; to bring it back, run there: hcs cluster start"
		cleanup = "after fixing the cause: hcs resource cleanup app; or: hcs resource delete app"
	)
	for _, c := range []struct{ advice, off, want string }{
		{confirm, "n2", "[{n1 hcs stonith confirm n2}]"},
		{confirm, "n3", "[]"},
		{unblock, "n2", "[{n1 hcs quorum unblock}]"},
		{unblock, "n3", "[]"},
		{"or: hcs quorum expected-votes 1", "n2", "[{n1 hcs quorum expected-votes 1}]"},
		{"or: hcs quorum expected-votes 1", "n3", "[]"},
		{start, "n3", "[{n2 hcs cluster start}]"},
		{start, "n2", "[]"},
		{"hcs explain app; or on n2, n3: hcs cluster start", "n3", "[{n2 hcs cluster start}]"},
		{"run `hcs stonith fence NODE`", "n3", "[{n1 hcs stonith fence n2}]"},
		{cleanup, "n3", "[{n1 hcs resource cleanup app}]"},
	} {
		got := FindRemedies("app is blocked", c.advice, Situation{"n1", []string{"n2"}, []string{c.off}})
		if fmt.Sprint(got) != c.want {
			t.Errorf("%q with %s off: got %v, want %s", c.advice, c.off, got, c.want)
		}
	}
	if got := FindRemedies("monitor of app failed", cleanup, Situation{Node: "n1"}); got != nil {
		t.Errorf("an ordinary failure got the help %v", got)
	}
}
