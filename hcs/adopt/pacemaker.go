package adopt

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"os/user"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/cib/schema"
	"github.com/holdfast-ha/holdfast/cib/upgrade"
	"github.com/holdfast-ha/holdfast/clusterfile/corosyncconf"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/internal/atomicfile"
)

// pacemaker is Corosync and Pacemaker, used through their own commands.
type pacemaker struct{ s *session.Session }

// peerCIB is where Pacemaker keeps the configuration.
const peerCIB = "/var/lib/pacemaker/cib/cib.xml"

// peerSchemas is where Pacemaker has the schemas that it knows.
const peerSchemas = "/usr/share/pacemaker"

// schemaFor is the schema in which an installed Pacemaker understands a CIB: its own, or the newest one that both know.
func schemaFor(is, dir string) string {
	for _, name := range []string{is, "pacemaker-3.10", schema.Newest} {
		if _, err := os.Stat(filepath.Join(dir, name+".rng")); err == nil {
			return name
		}
	}
	return is // it says itself what it does not understand
}

func (pacemaker) name() string { return "Pacemaker" }

func (p pacemaker) document(ctx context.Context) (*cibxml.Element, error) {
	text, err := ask(ctx, p.s, "", "cibadmin", "--query", "--local")
	if err != nil {
		return nil, err
	}
	return cibxml.Parse(text)
}

func (pacemaker) able(context.Context) error { return nil }

func (p pacemaker) attribute(ctx context.Context, name, value string) error {
	args := []string{"--name", name, "--update", value, "--delay", "0"}
	if value == "" {
		args = []string{"--name", name, "--delete"}
	}
	_, err := ask(ctx, p.s, "", "attrd_updater", args...)
	return err
}

func (p pacemaker) option(ctx context.Context, name, value string) error {
	args := []string{"--type", "crm_config", "--name", name, "--update", value}
	if value == "" {
		args = []string{"--type", "crm_config", "--name", name, "--delete"}
	}
	_, err := ask(ctx, p.s, "", "crm_attribute", args...)
	return err
}

func (p pacemaker) tickets(ctx context.Context, list *cibxml.Element) error {
	_, err := ask(ctx, p.s, "", "cibadmin", ticketArgs(list)...)
	return err
}

func (p pacemaker) swap(ctx context.Context, xpath, element string) error {
	_, err := ask(ctx, p.s, "", "cibadmin", "--modify", "--xpath", xpath, "--xml-text", element)
	if session.Code(err) == api.CodeError && strings.Contains(err.Error(), "No such device or address") {
		return nil
	}
	return err
}

func (p pacemaker) plan(ctx context.Context, doc *cibxml.Element) ([]string, error) {
	return peerPlan(ctx, p.s, doc)
}

func (pacemaker) leave(ctx context.Context) error { return systemctl(ctx, "stop", "pacemaker") }

// managers are the names under which Pacemaker's daemons meet in Corosync.
var managers = []string{"pacemakerd", "crmd", "cib", "attrd", "stonith-ng"}

// quiet asks Corosync, which still runs on every node.
func (p pacemaker) quiet(ctx context.Context) (string, error) {
	text, err := ask(ctx, p.s, "", "corosync-cpgtool", "-n")
	if err != nil {
		return "", err
	}
	for _, group := range strings.Fields(text) {
		if slices.Contains(managers, group) {
			return "Pacemaker still runs on a node", nil
		}
	}
	return "", nil
}

func (p pacemaker) end(ctx context.Context) error {
	units := p.units()
	slices.Reverse(units)
	return systemctl(ctx, append([]string{"stop"}, units...)...)
}

func (p pacemaker) start(ctx context.Context) error {
	switch returned, err := returnDropIns(runtimeUnits); {
	case err != nil:
		return err
	case returned:
		if err := systemctl(ctx, "daemon-reload"); err != nil {
			return err
		}
	}
	if err := systemctl(ctx, append([]string{"start"}, p.units()...)...); err != nil {
		return err
	}
	var last error
	if !session.Until(ctx, startDelay, func() bool { _, last = p.document(ctx); return last == nil }) {
		return session.Fail(api.CodeTimeout, "Pacemaker is not responding %s after its start: %v. See its log",
			startDelay, last)
	}
	return nil
}

// prepare writes the CIB that Pacemaker begins with. It takes one without a digest as it is.
func (p pacemaker) prepare(ctx context.Context, part *Part, doc *cibxml.Element) error {
	if err := p.end(ctx); err != nil { // an interrupted change may have begun to start it
		return err
	}
	if doc == nil { // the other nodes have it
		return errors.Join(gone(peerCIB), gone(peerCIB+".sig"))
	}
	if part.Schema != doc.Get("validate-with") {
		var err error
		if doc, err = upgrade.To(doc, part.Schema); err != nil {
			return session.Fail(api.CodeConfig, "%v", err)
		}
	}
	if err := atomicfile.Write(peerCIB, []byte(cib.WithStatus(doc, cibxml.New("status")).String()), 0o600); err != nil {
		return err
	}
	if err := gone(peerCIB + ".sig"); err != nil {
		return err
	}
	return toPacemaker(peerCIB)
}

// gone removes a file that may be there.
func gone(path string) error {
	if err := os.Remove(path); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

// toPacemaker gives a file to the user that Pacemaker's daemons run as.
func toPacemaker(path string) error {
	u, err := user.Lookup("hacluster")
	if err != nil {
		return err
	}
	uid, err1 := strconv.Atoi(u.Uid)
	gid, err2 := strconv.Atoi(u.Gid)
	return errors.Join(err1, err2, os.Chown(path, uid, gid))
}

// forget keeps Pacemaker's files for the way back. It clears the failed state in which its own ExecStop= leaves
// sbd.service after sbd has exited, so that systemd does not report a degraded host.
func (pacemaker) forget(ctx context.Context) error {
	_ = systemctl(ctx, "reset-failed", "sbd.service", "corosync-qdevice.service") // they may not be installed
	return nil
}

func (p pacemaker) fence(ctx context.Context, node string) error {
	_, err := ask(ctx, p.s, "", "stonith_admin", "--reboot", node)
	return err
}

// fenced needs no time: Pacemaker's history begins with its start.
func (p pacemaker) fenced(ctx context.Context, node string, _ time.Time) (done bool) {
	text, _ := ask(ctx, p.s, "", "stonith_admin", "--history", node, "--output-as=xml") // without an answer it is fenced once more
	if doc, err := cibxml.Parse(text); err == nil {
		doc.Walk(func(e *cibxml.Element) bool {
			done = done || e.IsTag("fence_event") && e.Get("status") == "success" && e.Get("action") != "on"
			return true
		})
	}
	return done
}

func (p pacemaker) unblock(ctx context.Context) error {
	_, err := ask(ctx, p.s, "", "corosync-cmapctl", "-s", "quorum.cancel_wait_for_all", "u8", "1")
	return err
}

// units are in the order in which they start.
func (p pacemaker) units() []string {
	if path := p.s.Dirs.CorosyncConf(); hasDevice(path, string(readFile(path))) {
		return []string{"corosync.service", "corosync-qdevice.service", "pacemaker.service"}
	}
	return []string{"corosync.service", "pacemaker.service"}
}

// hasDevice reports whether a corosync.conf has a quorum device.
func hasDevice(path, text string) bool {
	root, err := corosyncconf.Parse(path, text)
	if err != nil {
		return false
	}
	return slices.ContainsFunc(root.Sections, func(s *corosyncconf.Section) bool {
		return s.Name == "quorum" && slices.ContainsFunc(s.Sections, func(d *corosyncconf.Section) bool { return d.Name == "device" && len(d.Keys) > 0 })
	})
}
