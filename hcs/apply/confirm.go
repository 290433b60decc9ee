package apply

import (
	"context"
	"net/http"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/hcs/session"
)

// decide keeps the change that waits for its confirmation, or takes it back.
func decide(ctx context.Context, s *session.Session, keep bool) error {
	crm := s.CRM()
	defer crm.Close()
	method, said := http.MethodDelete, "Rolled back: the configuration and the cluster file are as before."
	if keep {
		method, said = http.MethodPut, "Confirmed: the change stays."
	}
	if err := crm.Call(ctx, method, api.PathApply, nil, nil); err != nil {
		return err
	}
	s.Say("%s", said)
	if err := s.WaitIdle(ctx, ""); err != nil {
		return err
	}
	if s.JSON {
		return s.PrintJSON(map[string]bool{"confirmed": keep})
	}
	return nil
}
