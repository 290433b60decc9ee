package executor

import (
	"errors"
	"maps"

	"github.com/holdfast-ha/holdfast/cib/lrm"
	"github.com/holdfast-ha/holdfast/internal/cibsecret"
)

// errSecrets says that a secret could not be read. Only the log of this node names the file.
var errSecrets = errors.New("cannot read a secret of the resource")

// withoutSecrets is the result in that case, with Pacemaker's text.
var withoutSecrets = Outcome{Status: lrm.Done, RC: lrm.RCInvalidParam, ExitReason: "Unable to load CIB secrets"}

// secrets replaces the parameters whose values are kept in files, and returns the values that it has used. A stop continues
// if a value is missing: a running resource must be stoppable although a secret is lost.
func (e *Executor) secrets(op Op) (params, used map[string]string, err error) {
	params = op.Params
	for _, name := range sortedKeys(op.Params) {
		if op.Params[name] != cibsecret.Mark {
			continue
		}
		if used == nil {
			params, used = maps.Clone(op.Params), make(map[string]string)
		}
		secret, known := op.Secrets[name]
		if !known {
			secret, err = cibsecret.Read(e.cfg.SecretsDir, op.Rsc, name)
		}
		switch {
		case err == nil:
			params[name], used[name] = secret, secret
		case op.Task == "stop":
			e.log.Warn("cannot read a resource's secrets; stopping it without them", "rsc", op.Rsc, "err", err)
			err = nil
		default:
			e.log.Error("an operation failed: cannot read the resource's secrets", "rsc", op.Rsc, "err", err)
			return nil, nil, errSecrets
		}
	}
	return params, used, nil
}
