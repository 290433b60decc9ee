package crmd

import (
	"errors"
	"testing"
	"testing/synctest"

	"github.com/holdfast-ha/holdfast/crmd/store"
	"github.com/holdfast-ha/holdfast/crmd/store/content"
)

func TestRetryProposal_OutlastsALeaderChange(t *testing.T) {
	notLeader := &store.NotLeader{}
	for name, c := range map[string]struct {
		results []error // the last one repeats
		want    error
	}{
		"the peer is lost meanwhile":   {[]error{store.ErrUncertain, notLeader, nil}, nil},
		"it is refused":                {[]error{notLeader, content.ErrNoToken, nil}, content.ErrNoToken},
		"the first attempt may count":  {[]error{store.ErrUncertain, content.ErrNoToken, nil}, store.ErrUncertain},
		"no leader is elected":         {[]error{notLeader}, notLeader},
		"no leader follows an attempt": {[]error{store.ErrUncertain, notLeader}, store.ErrUncertain},
	} {
		synctest.Test(t, func(t *testing.T) {
			attempts := 0
			err := retryProposal(t.Context(), func() error {
				attempts++
				return c.results[min(attempts, len(c.results))-1]
			})
			if !errors.Is(err, c.want) {
				t.Errorf("%s: got %v, want %v", name, err, c.want)
			}
		})
	}
}
