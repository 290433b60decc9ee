package adopt

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/hcs/adopt/survey"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/internal/version"
)

// reach is how the other nodes get their parts.
type reach struct {
	ssh    string
	byHand bool
}

// Times to wait until every node is ready: with ssh, and when somebody types the commands.
const (
	sshPatience  = survey.GatherLimit
	handPatience = 30 * time.Minute
	sshTimeout   = time.Minute
)

func (r reach) patience() time.Duration {
	if r.byHand {
		return handPatience
	}
	return sshPatience
}

// give brings a node its part. The node then is ready, and changes nothing before all are.
func (r reach) give(ctx context.Context, s *session.Session, part *Part) error {
	if r.byHand {
		f, name := folderOf(s), part.Node+".part"
		if err := f.write(name, part); err != nil {
			return err
		}
		s.Say("Copy %s to %s, keep it readable only by root, and run there as root:\n\n  hcs cluster adopt --part "+
			"%s.part\n", f.path(name), part.Node, part.Node)
		return nil
	}
	text, err := json.Marshal(part)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, sshTimeout)
	defer cancel()
	var errs bytes.Buffer
	cmd := exec.CommandContext(ctx, r.ssh, "--", "root@"+part.Node, "hcs cluster adopt --part -")
	cmd.Stdin, cmd.Stderr = bytes.NewReader(text), &errs
	if err := cmd.Run(); err != nil {
		return session.Fail(api.CodeError, "%s cannot take part: %v\n%s\nNothing was changed. As root on this node, "+
			"%s root@%s must work without a prompt; or use --by-hand.",
			part.Node, err, strings.TrimSpace(errs.String()), r.ssh, part.Node)
	}
	return nil
}

// maxPart bounds a part.
const maxPart = 64 << 20

// accept takes this node's part, and lets a process of its own go on with it.
func accept(ctx context.Context, s *session.Session, path string) error {
	var text []byte
	var err error
	if path == "-" {
		text, err = io.ReadAll(io.LimitReader(s.In, maxPart))
	} else {
		text, err = os.ReadFile(path)
	}
	if err != nil {
		return session.Fail(api.CodeNoInput, "%v", err)
	}
	part := &Part{}
	if err := json.Unmarshal(text, part); err != nil || part.ID == "" || part.Node == "" {
		return session.Fail(api.CodeBadData, "%s is not a node's part file, as written by hcs cluster adopt", path)
	}
	if err := fits(ctx, s, part); err != nil {
		return err
	}
	if err := begin(ctx, s, part); err != nil {
		return err
	}
	s.Say("%s is ready, and will switch together with the other nodes.", part.Node)
	return nil
}

// fits finds what would keep this machine from taking part.
func fits(ctx context.Context, s *session.Session, part *Part) error {
	if part.Version != edition() {
		return session.Fail(api.CodeConfig, "the nodes have different versions of Holdfast: %s here, %s there. "+
			"Install the same version on all", edition(), part.Version)
	}
	if err := refuseDLM("/", part.Node); err != nil {
		return err
	}
	for _, name := range []string{"corosync", "pacemakerd", "cibadmin", "attrd_updater", "crm_attribute", "crm_simulate", "corosync-cpgtool"} {
		if peerProgram(s, name) == "" {
			return session.Fail(api.CodeConfig, "%s of Corosync and Pacemaker is not installed on %s", name, part.Node)
		}
	}
	for _, name := range []string{"corosyncd", "fenced", "crmd"} {
		if _, err := exec.LookPath(name); err != nil {
			return session.Fail(api.CodeConfig, "%s of Holdfast is not installed on %s", name, part.Node)
		}
	}
	if err := roomy(s.Dirs.State("crmd"), filepath.Dir(s.Dirs.ClusterFile()), filepath.Dir(peerCIB)); err != nil {
		return session.Fail(api.CodeCantCreate, "the disk of %s is full: %v", part.Node, err)
	}
	_, err := os.Stat(s.Dirs.ClusterFile())
	if there := err == nil; there != (part.Way == Back) {
		if there {
			return session.Fail(api.CodeExists, "%s already belongs to a Holdfast cluster: %s exists",
				part.Node, s.Dirs.ClusterFile())
		}
		return session.Fail(api.CodeConfig, "%s does not belong to a Holdfast cluster", part.Node)
	}
	if _, err := os.Stat(filepath.Join(s.Dirs.State("crmd"), "raft")); err == nil && part.Way == There {
		return session.Fail(api.CodeExists, "%s on %s has the configuration of an earlier cluster; remove it with: hcs cluster destroy", s.Dirs.State("crmd"), part.Node)
	}
	if part.Guarded {
		if err := guardable(ctx, s, part.Node); err != nil {
			return err
		}
	}
	if part.Membership != nil {
		if _, err := certificates(ctx, part.Membership.File.Text); err != nil {
			return err
		}
	}
	from, _ := stacks(s, part.Way)
	if _, err := from.document(ctx); err != nil {
		return session.Fail(api.CodeNotConnected, "%s does not work on %s: %v", from.name(), part.Node, err)
	}
	return nil
}

// edition is what all nodes must have in common.
func edition() string { return version.Number + " " + version.Source().Commit }

// begin stores the part and starts the keeper. An earlier one that still waits for other nodes ends when it sees the new part.
func begin(ctx context.Context, s *session.Session, part *Part) error {
	f := folderOf(s)
	if old, st, err := f.change(); err == nil && old != nil && f.busy() && st.Stage != "gathering" {
		return session.Fail(api.CodeExists, "%s is already being switched, and is %s", part.Node, st.Stage)
	}
	if err := errors.Join(f.reserve(), f.write(partFile, part)); err != nil {
		return err
	}
	if !session.Until(ctx, 10*time.Second, func() bool { return !f.busy() }) {
		return session.Fail(api.CodeTimeout, "an earlier switch of %s has not finished", part.Node)
	}
	if err := errors.Join(gone(f.path(stateFile)), gone(f.path(savedFile))); err != nil {
		return err
	}
	return background(s)
}
