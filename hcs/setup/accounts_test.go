package setup

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
)

func TestAccounts_MakesWhatIsMissing(t *testing.T) {
	for _, c := range []struct {
		there, ran, made []string
		fail             bool
	}{
		{nil, []string{"groupadd haclient", "useradd hacluster"}, []string{"haclient", "hacluster"}, false},
		{[]string{"haclient"}, []string{"useradd hacluster"}, []string{"hacluster"}, false},
		{[]string{"haclient", "hacluster"}, nil, nil, false},
		{nil, []string{"groupadd haclient"}, nil, true},
	} {
		var ran []string
		made, err := accounts(t.Context(), func(name string) bool { return slices.Contains(c.there, name) },
			func(_ context.Context, name string, args ...string) error {
				ran = append(ran, name+" "+args[len(args)-1])
				if c.fail {
					return errors.New("no such program")
				}
				return nil
			})
		if !slices.Equal(ran, c.ran) || !slices.Equal(made, c.made) {
			t.Errorf("with %v: ran %v, made %v", c.there, ran, made)
		}
		if c.fail && (err == nil || !strings.Contains(err.Error(), "Create it with: groupadd --system haclient")) {
			t.Errorf("the error does not say what to do: %v", err)
		} else if !c.fail && err != nil {
			t.Error(err)
		}
	}
}
