package crmd

import (
	"context"
	"net/http"
	"sync"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/internal/cibsecret"
	"github.com/holdfast-ha/holdfast/internal/ipc"
)

// secretRoutes change the files with the parameters that are not in the CIB.
type secretRoutes struct {
	node   string
	dir    string
	view   func() *api.View
	client func(node string) *ipc.Client
}

func (s secretRoutes) change(r *http.Request) (any, error) {
	var in api.SecretsRequest
	if err := ipc.Read(r, &in); err != nil {
		return nil, err
	}
	for _, one := range in.Secrets {
		if err := (cibsecret.Secret{Resource: one.Resource, Name: one.Name, Value: one.Value}).Check(); err != nil {
			return nil, ipc.Errorf(api.CodeInvalidParam, "%v", err)
		}
	}
	if !in.All {
		return []api.SecretsReply{s.here(in.Secrets)}, nil
	}
	v := s.view()
	if v == nil || len(v.Nodes) == 0 {
		return nil, ipc.Errorf(api.CodeNotConnected, "this node does not know the cluster membership yet; try again")
	}
	return onEach(v, func(node string) api.SecretsReply { return s.on(r.Context(), v, node, in.Secrets) }), nil
}

func (s secretRoutes) here(secrets []api.Secret) api.SecretsReply {
	out := api.SecretsReply{Node: s.node}
	for _, one := range secrets {
		var err error
		if one.Forget {
			err = cibsecret.Remove(s.dir, one.Resource, one.Name)
		} else {
			err = cibsecret.Write(s.dir, cibsecret.Secret{Resource: one.Resource, Name: one.Name, Value: one.Value})
		}
		if err != nil {
			out.Error = err.Error()
			break
		}
	}
	return out
}

func (s secretRoutes) on(ctx context.Context, v *api.View, node string, secrets []api.Secret) api.SecretsReply {
	switch {
	case node == s.node:
		return s.here(secrets)
	case !hasMember(v, node):
		return api.SecretsReply{Node: node, Away: true}
	}
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	var list []api.SecretsReply
	err := s.client(node).Call(ctx, http.MethodPost, pathClient+api.PathSecrets, api.SecretsRequest{Secrets: secrets}, &list)
	switch {
	case err != nil:
		return api.SecretsReply{Node: node, Error: err.Error()}
	case len(list) != 1:
		return api.SecretsReply{Node: node, Error: "it did not report a result for the secrets"}
	}
	return list[0]
}

// onEach asks for every configured node at once.
func onEach[T any](v *api.View, ask func(node string) T) []T {
	out := make([]T, len(v.Nodes))
	var all sync.WaitGroup
	for i, n := range v.Nodes {
		all.Go(func() { out[i] = ask(n.Name) })
	}
	all.Wait()
	return out
}
