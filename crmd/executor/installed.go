package executor

import (
	"context"
	"errors"
	"os"

	"github.com/holdfast-ha/holdfast/cib/lrm"
	"github.com/holdfast-ha/holdfast/crmd/executor/systemd"
)

// CheckInstalled returns why an agent cannot be run on this node. It returns "" if it can, and if systemd cannot be
// asked about a unit.
func (e *Executor) CheckInstalled(ctx context.Context, class, provider, typ string) string {
	unitMissing := func() bool {
		_, err := e.systemd.Description(ctx, typ)
		return errors.Is(err, os.ErrNotExist) && !systemd.IsBusError(err)
	}
	switch class {
	case "ocf":
		if e.cfg.Connect != nil && lrm.IsConnectionAgent(class, provider, typ) {
			return ""
		}
		path, err := e.agentPath(provider, typ)
		if err != nil {
			return "the agent ocf:" + provider + ":" + typ + " is not installed"
		}
		return checkMode(path)
	case "lsb":
		return checkMode(e.initScript(typ))
	case "systemd":
		if unitMissing() {
			return "systemd has no unit " + systemd.UnitName(typ)
		}
	case "service":
		if checkMode(e.initScript(typ)) != "" && unitMissing() {
			return "there is neither a unit nor an init script " + typ
		}
	}
	return ""
}

func checkMode(path string) string {
	switch info, err := os.Stat(path); {
	case err != nil:
		return path + " does not exist"
	case info.Mode()&0o111 == 0:
		return path + " is not executable"
	case info.Size() == 0:
		return path + " is empty"
	}
	return ""
}
