package crmd

import (
	"testing"

	"github.com/holdfast-ha/holdfast/crmd/store"
)

func TestRetryProposal_OutlastsARestartOfRaft(t *testing.T) {
	results := []error{store.ErrStopped, nil}
	err := retryProposal(t.Context(), func() (err error) {
		err, results = results[0], results[1:]
		return err
	})
	if err != nil {
		t.Error(err)
	}
}
