package crmd

import (
	"errors"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/internal/ipc"
)

func TestRelayWebLogins_RefusesEveryCallerButRoot(t *testing.T) {
	_, err := (&Daemon{}).relayWebLogins(httptest.NewRequest("POST", api.PathWebLogins, strings.NewReader("{}")))
	if refusal, ok := errors.AsType[*ipc.Error](err); !ok || refusal.Code != api.CodePermission {
		t.Errorf("got %v", err)
	}
}
