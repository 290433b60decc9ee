package adopt

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"syscall"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/clusterfile"
	"github.com/holdfast-ha/holdfast/hcs/adopt/course"
	"github.com/holdfast-ha/holdfast/hcs/adopt/survey"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/internal/interrupt"
)

// keeper changes this node from one stack to the other. It runs apart from the terminal and from the other nodes' commands.
type keeper struct {
	s        *session.Session
	folder   folder
	part     *Part
	from, to stack
	limits   course.Limits
	trouble  error // of the last action
	stage    course.Stage
	signs    signs
	begun    bool      // the nodes' common word has been seen
	idle     time.Time // since when the old stack has nothing under way in maintenance
	anew     bool      // the machine has been started in the middle of the change, and its services are gone
	rumours
}

// saved is what the old stack knew when it ended.
type saved struct {
	CIB        string            `json:"cib"`
	Attributes map[string]string `json:"attributes"`
	Enabled    bool              `json:"enabled"` // it started with the machine
}

// lookEvery is how often the keeper looks whether its stage is over, actionLimit bounds one action.
const (
	lookEvery   = 200 * time.Millisecond
	retryPause  = 2 * time.Second
	actionLimit = 5 * time.Minute
)

func newKeeper(s *session.Session, part *Part) *keeper {
	from, to := stacks(s, part.Way)
	return &keeper{s: s, folder: folderOf(s), part: part, from: from, to: to,
		signs:  signs{part: part},
		limits: course.Limits{Gather: part.Patience, Leave: survey.LeaveLimit, Enter: survey.EnterLimit, Revert: survey.EnterLimit, Word: wordLimit}}
}

// keep goes on with this node's change until it is over.
func keep(ctx context.Context, s *session.Session) error {
	defer interrupt.Hold(ctx)()
	f := folderOf(s)
	unlock, err := f.lock()
	if err != nil {
		return err
	}
	if unlock == nil {
		return session.Fail(api.CodeExists, "this node is already being switched")
	}
	defer unlock()
	part, st, err := f.change()
	if err != nil || part == nil {
		return err
	}
	k := newKeeper(s, part)
	var do course.Action
	if st.Stage == "" {
		st, do = course.Begin(time.Now(), k.limits)
	} else {
		back := course.Return{Anew: !f.marked(part.ID) || st.Stage.Over() && !k.runs(ctx, st)}
		if back.Anew {
			k.anew, back.Ahead = true, k.ahead()
			k.part.First = k.part.First && !back.Ahead      // else the cluster has been begun
			if err := gone(f.path(savedFile)); err != nil { // what it says of this node's services is over
				return err
			}
		}
		st, do = course.Resume(time.Now(), st, back, k.limits)
	}
	if err := f.mark(part.ID); err != nil {
		k.say("%v", err)
	}
	last := course.State{}
	for {
		if st != last { // who cannot write it goes on: a node that stops half-way has no stack
			if err := f.write(stateFile, st); err != nil {
				k.say("%v", err)
			}
			last = st
		}
		if k.stage != st.Stage {
			k.stage, k.asked = st.Stage, time.Now().Add(rumourPause)
		}
		k.act(context.WithoutCancel(ctx), do)
		if st.Stage.Over() {
			k.say("%s %s", st.Stage, st.Why)
			part.Membership = nil // its keys are where they belong, or not needed any more
			return errors.Join(k.close(part), k.conclude(context.WithoutCancel(ctx), st))
		}
		do = course.None
		for do == course.None && !st.Stage.Over() {
			time.Sleep(lookEvery)
			st, do = course.Next(time.Now(), st, k.look(ctx, st.Stage), k.limits)
		}
	}
}

// runs reports whether the stack runs that is in charge when a change has ended like that.
func (k *keeper) runs(ctx context.Context, st course.State) bool {
	_, err := inCharge(k.s, k.part, st).document(ctx)
	return err == nil
}

// close stores the part without secrets, unless another one has come.
func (k *keeper) close(part *Part) error {
	if k.superseded() {
		return nil
	}
	return k.folder.write(partFile, part)
}

// turn is how long a node leaves the end of maintenance to those before it, wordLimit how long it tries to write the nodes' common word.
const (
	turn      = 15 * time.Second
	wordLimit = 15 * time.Second
)

// conclude ends maintenance, also when the command and its node are gone. The first node does it, the others only if nobody has.
func (k *keeper) conclude(ctx context.Context, st course.State) error {
	now := inCharge(k.s, k.part, st)
	before := k.part.Nodes[:slices.Index(k.part.Nodes, k.part.Node)]
	if _, _, missing, err := k.formed(ctx, now); err == nil {
		before = slices.DeleteFunc(slices.Clone(before), func(n string) bool { return slices.Contains(missing, n) })
	}
	mine := time.Duration(len(before)) * turn
	if !session.Until(ctx, mine, func() bool { return concluded(ctx, now, k.part) }) {
		if err := conclude(ctx, k.s, k.part, st, harmlessLimit); err != nil {
			return err
		}
	}
	return now.attribute(ctx, readiness, "")
}

// superseded reports whether this node has got another part since.
func (k *keeper) superseded() bool {
	now, _, err := k.folder.change()
	return err == nil && (now == nil || now.ID != k.part.ID)
}

// say writes a line into the log.
func (k *keeper) say(format string, args ...any) {
	k.s.Say("%s %s", time.Now().Format("15:04:05.000"), fmt.Sprintf(format, args...))
}

// ahead reports whether most of the other nodes have the new stack already. Holdfast's nodes answer on a port of their own.
func (k *keeper) ahead() bool {
	text := readFile(k.s.Dirs.ClusterFile())
	if len(text) == 0 && k.part.Membership != nil {
		text = []byte(k.part.Membership.File.Text)
	}
	file, err := clusterfile.Parse(k.s.Dirs.ClusterFile(), text)
	if err != nil {
		return false
	}
	with := 0
	for _, n := range file.Nodes {
		if n.Name == k.part.Node || len(n.Links) == 0 {
			continue
		}
		conn, err := net.DialTimeout("tcp", net.JoinHostPort(n.Links[0].String(), strconv.Itoa(file.Cluster.CRMPort)), 2*time.Second)
		if err == nil {
			conn.Close()
			with++
		}
	}
	return (2*with >= len(file.Nodes)-1) == (k.part.Way == There)
}

// persist runs the keeper again when something has killed it, because a node half-way has no stack.
const persist = `while :; do "$0" cluster adopt --keep; [ $? -gt 128 ] || exit; sleep 1; done`

// background runs the keeper apart from this terminal.
func background(s *session.Session) error {
	f := folderOf(s)
	log, err := os.OpenFile(f.path(logFile), os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o600)
	if err != nil {
		return err
	}
	defer log.Close()
	cmd := exec.Command("sh", "-c", persist, s.Program)
	cmd.Dir, cmd.Stdout, cmd.Stderr = "/", log, log
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	if err := cmd.Start(); err != nil {
		return fmt.Errorf("cannot start the switch of this node: %w", err)
	}
	return cmd.Process.Release()
}
