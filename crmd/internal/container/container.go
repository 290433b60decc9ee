// Package container turns the container of a bundle's replica into a guest node. When the container starts, it mounts
// holdfast-remote, the commands and a certificate in place of Pacemaker's key. The plan and its digests know nothing of
// that, so they stay Pacemaker's, and the image needs no cluster software.
package container

import (
	"fmt"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crmd/executor/opqueue"
	"github.com/holdfast-ha/holdfast/internal/pki"
	"github.com/holdfast-ha/holdfast/internal/remotelink"
)

// replica matches the container resource of a replica, whose node is named BUNDLE-NUMBER.
var replica = regexp.MustCompile(`^([^/]+)-(?:podman|docker)-([0-9]+)$`)

const (
	// daemonPath is what the plan runs in the container.
	daemonPath = "/usr/sbin/pacemaker-remoted"
	// programDir has the programs that the commands and our agents are links to.
	programDir = "/usr/lib/holdfast/bin"
	commandDir = "/usr/lib/holdfast/sbin"
	hostOCF    = "/usr/lib/ocf"
)

// commands are those that agents call. The first ones are also in /usr/sbin, where many agents expect them.
var commands = []string{"attrd_updater", "cibadmin", "crm_attribute", "crm_master", "crm_mon", "crm_node",
	"crm_resource", "crm_failcount", "crm_standby", "crm_ticket", "crmadmin", "pacemakerd"}

const commandsInUsrSbin = 7

// Preparer prepares the containers of one node.
type Preparer struct {
	// Dir has a directory for each running replica. A boot must empty it.
	Dir  string
	Sign func(node string, csrPEM []byte) (pki.Signed, error)
	Log  *slog.Logger
}

// Hosts reports whether a remote node is a replica that this node has started.
func (p *Preparer) Hosts(node string) bool {
	_, err := os.Stat(filepath.Join(p.Dir, filepath.Base(node), "pki"))
	return err == nil
}

// findReplica returns the node in the container of an operation, or "" if that is no replica with a resource inside.
func findReplica(op opqueue.Op) string {
	name := replica.FindStringSubmatch(op.Rsc)
	if name == nil || !remotelink.IsReplica(op.Provider, op.Params) {
		return ""
	}
	return name[1] + "-" + name[2]
}

// Prepare returns the operation that the agent gets. Only the start of a replica with a resource inside is changed.
func (p *Preparer) Prepare(op opqueue.Op) (opqueue.Op, error) {
	node := findReplica(op)
	if node == "" {
		return op, nil
	}
	switch op.Task {
	case "stop":
		_ = os.RemoveAll(filepath.Join(p.Dir, node, "pki")) // the next start replaces it
	case "start":
		mounts, err := p.makeMounts(node)
		if err != nil {
			return op, fmt.Errorf("cannot prepare the container of %s: %w", node, err)
		}
		op.Params = maps.Clone(op.Params)
		op.Params["run_opts"] = strings.Replace(op.Params["run_opts"], remotelink.KeyMount, mounts, 1)
	}
	return op, nil
}

func (p *Preparer) makeMounts(node string) (string, error) {
	dir := filepath.Join(p.Dir, node)
	if err := p.writeCertificate(node, filepath.Join(dir, "pki")); err != nil {
		return "", err
	}
	if err := linkCommands(filepath.Join(dir, "sbin")); err != nil {
		return "", err
	}
	var options strings.Builder
	mount := func(source, target string) { fmt.Fprintf(&options, " -v %s:%s:ro", source, target) }
	mount(filepath.Join(dir, "pki"), remotelink.ContainerPKI)
	mount(filepath.Join(dir, "sbin"), commandDir)
	daemon, err := findProgram("holdfast-remote")
	if err != nil {
		return "", err
	}
	mount(daemon, daemonPath)
	tools, err := findProgram("holdfast-tools")
	if err != nil {
		return "", err
	}
	mount(tools, programDir+"/holdfast-tools")
	for _, name := range commands[:commandsInUsrSbin] {
		mount(tools, "/usr/sbin/"+name)
	}
	if _, err := os.Stat(hostOCF); err == nil {
		mount(hostOCF, remotelink.ContainerOCF)
	}
	if agents, err := findProgram("holdfast-agents"); err == nil {
		mount(agents, agents) // our agents are links to that path
	}
	return options.String(), nil
}

func (p *Preparer) writeCertificate(node, dir string) error {
	request, key, err := pki.Request(node)
	if err != nil {
		return err
	}
	signed, err := p.Sign(node, request)
	if err != nil {
		return err
	}
	return pki.WriteRemote(dir, time.Now(), node, signed, key)
}

func linkCommands(dir string) error {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	for _, name := range commands {
		if err := os.Symlink(programDir+"/holdfast-tools", filepath.Join(dir, name)); err != nil && !os.IsExist(err) {
			return err
		}
	}
	return nil
}

// findProgram looks beside this program, and in the sbin directory of its installation prefix.
func findProgram(name string) (string, error) {
	self, _ := os.Executable() // without it, the default remains
	for _, dir := range []string{filepath.Dir(self), filepath.Join(filepath.Dir(self), "../../sbin"), "/usr/sbin"} {
		if info, err := os.Stat(filepath.Join(dir, name)); err == nil && info.Mode().IsRegular() {
			return filepath.Join(dir, name), nil
		}
	}
	return "", fmt.Errorf("%s is not installed on this node", name)
}
