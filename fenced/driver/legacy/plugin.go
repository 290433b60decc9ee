package legacy

import (
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/cib/lrm"
	"github.com/holdfast-ha/holdfast/fenced/plan/device"
	"github.com/holdfast-ha/holdfast/internal/glue"
	"github.com/holdfast-ha/holdfast/internal/ocfexec"
)

// isPlugin tells a plugin of cluster-glue from an agent that is a program.
func isPlugin(agent string) bool { return !strings.HasPrefix(agent, "fence_") }

func (d *Driver) findPlugin(agent string) (string, fs.FileInfo, error) {
	p, err := glue.Find(agent, d.cfg.Dirs...)
	if err != nil {
		return "", nil, fmt.Errorf("%q is not a fence agent: the name must begin with fence_, or be that of a "+
			"cluster-glue plugin: %w", agent, err)
	}
	info, err := os.Stat(p.File)
	return p.File, info, err
}

// pluginCan is what plugins can do. They tell the state of the device, never that of a node, so that it proves nothing.
func pluginCan() *device.Capabilities {
	return &device.Capabilities{Actions: []string{device.On, device.Off, device.Reboot, device.List, device.Monitor}}
}

// ofDevice corrects the result of a plugin's status, which would be taken for that of the node: 2 would mean that it is off.
func ofDevice(r *device.Result) {
	if r.RC != 0 {
		r.RC = int(lrm.RCError)
	} else if r.Status == lrm.Done {
		r.Reason = "a cluster-glue plugin cannot report a node's power state"
	}
}

// plugin makes the command for a call of a plugin, whose parameters are variables.
func (d *Driver) plugin(cmd *ocfexec.Command, call device.Call, params []device.Param) error {
	p, err := glue.Find(call.Agent, d.cfg.Dirs...)
	if err != nil {
		return err
	}
	node := call.Target
	for _, v := range params {
		switch {
		case v.Name == "action":
			continue
		case v.Name == "nodename":
			node = v.Value
		case governs(v.Name) || strings.ContainsAny(v.Name, "= ") || strings.Contains(v.Name+v.Value, "\x00"):
			return fmt.Errorf("parameter %q cannot be passed to a cluster-glue plugin", v.Name)
		}
		cmd.Env = append(cmd.Env, v.Name+"="+v.Value)
	}
	cmd.Path = p.Program
	cmd.Args, err = p.Perform(call.Action, node)
	return err
}

// governs tells variables that decide which programs and libraries run. Who may configure a device may not choose these.
func governs(name string) bool {
	return slices.Contains([]string{"PATH", "IFS", "ENV", "BASH_ENV", "SHELLOPTS", "BASHOPTS", "PS4", "GCONV_PATH"}, name) ||
		slices.ContainsFunc([]string{"LD_", "PERL", "PYTHON", "BASH_FUNC"}, func(prefix string) bool { return strings.HasPrefix(name, prefix) })
}
