package stonith

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/fencing/devices"
	"github.com/holdfast-ha/holdfast/hcs/edit"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/hcs/state"
)

// findDevicelessGuest returns the guest or bundle node of that name, unless a fence device lists it. It returns nil for
// any other node, and without a configuration, because fencing must work without crmd.
func findDevicelessGuest(ctx context.Context, s *session.Session, name string) *state.Node {
	doc, err := s.Document(ctx)
	if err != nil {
		return nil
	}
	remote, ok := edit.FindRemoteNode(doc.Child("configuration"), name)
	if !ok {
		return nil
	}
	for _, d := range devices.Read(doc, s.Now()).Devices {
		if slices.ContainsFunc(devices.Hosts(d), func(host string) bool { return strings.EqualFold(host, name) }) {
			return nil
		}
	}
	if n := state.Read(doc, s.Now()).Node(remote.Name); n != nil && n.Remote != nil && n.Remote.Container != "" {
		return n
	}
	return nil
}

// fenceGuest fails the connection to a guest, so that the cluster fences it by restarting its container.
func fenceGuest(ctx context.Context, s *session.Session, n *state.Node, action string) error {
	container := n.Remote.Container
	switch owner := cmp.Or(n.Remote.Bundle, container); {
	case action != "reboot":
		return session.Fail(api.CodeUsage, "cannot power %s %s: it runs in %s and has no fence device; use hcs "+
			"resource disable or enable %s", action, n.Name, container, owner)
	case n.Remote.ConnectedFrom == "":
		return session.Fail(api.CodeError, "cannot fence %s: the cluster is not connected to it; see: hcs explain %s",
			n.Name, owner)
	case n.Maintenance:
		return session.Fail(api.CodeError, "cannot fence %s: it is in maintenance, so the cluster would not restart %s",
			n.Name, container)
	}
	question := fmt.Sprintf("Fence node %s by restarting %s? Everything that runs there is killed.", n.Name, container)
	if err := s.Confirm(question); err != nil {
		return err
	}
	crm := s.CRM()
	defer crm.Close()
	request := api.FailRequest{Resource: n.Name, Node: n.Remote.ConnectedFrom}
	if err := crm.Call(ctx, http.MethodPost, api.PathFail, request, nil); err != nil {
		return err
	}
	if s.JSON {
		return s.PrintJSON(map[string]string{"target": n.Name, "restarting": container})
	}
	s.Say("Marked the connection to %s as failed. The node is fenced once %s has stopped; watch it with: hcs status "+
		"--watch", n.Name, container)
	return nil
}
