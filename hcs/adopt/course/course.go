// Package course decides, on each node for itself, how the node changes from one cluster stack to another while its services run.
//
// No node waits for orders once it has begun. Two things are decided together, by one word in the configuration of the stack that runs then, which
// only one side can write: whether all leave the old stack, and whether all stay with the new one. A node that cannot read the word goes back.
// Each stack acts only with its own quorum, and a node runs one stack at a time, so there are never two that act.
package course

import "time"

// Stage is how far a node is.
type Stage string

const (
	// Gathering: the node is ready and waits until all are. The old stack is in charge.
	Gathering Stage = "gathering"
	// Leaving: the old resource managers end on all nodes. The services run on.
	Leaving Stage = "leaving"
	// Entering: the new stack has started and forms a cluster.
	Entering Stage = "entering"
	// Arrived: the new stack is in charge.
	Arrived Stage = "arrived"
	// Reverting: the old stack has been started again.
	Reverting Stage = "reverting"
	// Alone: as Reverting, but the other node of two is missing, and the old stack waits for it.
	Alone Stage = "alone"
	// Reverted: the old stack is in charge again.
	Reverted Stage = "reverted"
	// Abandoned: nothing has been changed.
	Abandoned Stage = "abandoned"
)

// Stages are all in which something may go wrong, in the order in which a node comes through them.
func Stages() []Stage { return []Stage{Gathering, Leaving, Entering, Reverting, Alone} }

// Over reports whether nothing follows by itself.
func (s Stage) Over() bool { return s == Arrived || s == Reverted || s == Abandoned || s == "" }

// State is what a node remembers of its change, over a restart too.
type State struct {
	Stage Stage     `json:"stage"`
	Until time.Time `json:"until,omitzero"` // when the stage has taken too long
	// Why says what went wrong.
	Why string `json:"why,omitempty"`
}

// Limits are how long the stages may take.
type Limits struct {
	Gather, Leave, Enter, Revert time.Duration
	// Word is how long a node tries to write a word that it may write.
	Word time.Duration
}

// Word is what the nodes have decided together in their present stage.
type Word string

const (
	Open Word = ""
	On   Word = "on"   // all go on to the next stack, or stay with it
	Back Word = "back" // none does
)

// Sight is what a node sees in its stage.
type Sight struct {
	// Word is what has been decided.
	Word Word
	// Holds tells that what the stage waits for has come: every node is ready, every old manager has ended, the cluster has formed.
	Holds bool
	// Failed says why it cannot come any more.
	Failed string
	// Lacks says what is missing, for the message when the time is over.
	Lacks string
	// Acts tells that the stack which was started last has a quorum, maybe without every node: a word can be written.
	Acts bool
	// Silent tells that every missing node has been without a sign of life for a while: it has lost its power, or its network.
	Silent bool
	// Dead tells that this is so for one of them, so that the cluster cannot form with all nodes.
	Dead bool
	// Waits tells that the old stack runs again, and does nothing before it sees the missing node.
	Waits bool
}

// Action is what a node has to do when it enters a stage, or while it is there.
type Action string

const (
	None     Action = ""
	Announce Action = "announce" // tell the others that this node is ready
	Agree    Action = "agree"    // write On, if no word stands there
	Refuse   Action = "refuse"   // write Back, if no word stands there
	Withdraw Action = "withdraw" // this node is not ready any more
	Leave    Action = "leave"    // end the old resource manager, and nothing that it has started
	Enter    Action = "enter"    // end the rest of the old stack and start the new one
	Settle   Action = "settle"   // the new stack starts with the machine from now on
	Revert   Action = "revert"   // end the new stack and start the old one
	Release  Action = "release"  // fence the missing node, and stop waiting for it
	Resettle Action = "resettle" // the old stack is whole again
)

// Begin is the first stage.
func Begin(now time.Time, l Limits) (State, Action) {
	return State{Stage: Gathering, Until: now.Add(l.Gather)}, Announce
}

// interrupted is why a node does not take part that was ready.
const interrupted = "it was interrupted"

// Return is what a node finds that goes on after an interruption.
type Return struct {
	// Anew tells that the machine has been started since: it has the old stack or none, and its services are gone.
	Anew bool
	// Ahead tells that the other nodes have the new stack.
	Ahead bool
}

// Resume is the stage with which a node goes on whose change was interrupted. Where only the process was lost, the last action is repeated: every one can be.
// A machine that was started anew follows the others, or goes back.
func Resume(now time.Time, s State, r Return, l Limits) (State, Action) {
	if !r.Anew {
		return s, map[Stage]Action{Gathering: Announce, Leaving: Leave, Entering: Enter, Reverting: Revert, Alone: Release,
			Arrived: Settle, Reverted: Resettle, Abandoned: Withdraw}[s.Stage]
	}
	why := s.Why
	if why == "" {
		why = "it was interrupted while " + string(s.Stage)
	}
	switch {
	case s.Stage == "":
		return s, None
	case r.Ahead || s.Stage == Arrived:
		return State{Stage: Entering, Until: now.Add(l.Enter)}, Enter
	case s.Stage == Gathering: // the others may have decided without this node
		return State{Stage: Gathering, Until: now, Why: interrupted}, None
	}
	return State{Stage: Reverting, Until: now.Add(l.Revert), Why: why}, Revert
}

// Next decides what follows from what a node sees.
func Next(now time.Time, s State, see Sight, l Limits) (State, Action) {
	late := !now.Before(s.Until)
	why := s.Why
	switch {
	case why != "":
	case see.Failed != "":
		why = see.Failed
	case see.Dead:
		why = see.Lacks
	default:
		why = "timed out: " + see.Lacks
	}
	// Who may write the word tries that for a while. Where nobody can, nobody has.
	hopeless := !see.Acts || !now.Before(s.Until.Add(l.Word))
	back := State{Stage: Reverting, Until: now.Add(l.Revert), Why: why}
	switch s.Stage {
	case Gathering:
		switch {
		case see.Word == On && s.Why != interrupted:
			return State{Stage: Leaving, Until: now.Add(l.Leave)}, Leave
		case see.Word != Open, late && hopeless: // the others have waited for an interrupted node, and come back
			return State{Stage: Abandoned, Why: why}, Withdraw
		case see.Holds && s.Why == "": // also at the last moment
			return s, Agree
		case see.Failed != "" || late:
			return refused(now, s, why), Refuse
		}
	case Leaving:
		if see.Holds {
			return State{Stage: Entering, Until: now.Add(l.Enter)}, Enter
		}
		if see.Failed != "" || late {
			return back, Revert
		}
	case Entering:
		switch {
		case see.Word == On:
			return State{Stage: Arrived}, Settle
		case see.Word == Back, (late || see.Failed != "") && hopeless:
			return back, Revert
		case (see.Holds || see.Acts && see.Silent) && s.Why == "":
			return s, Agree
		case see.Failed != "" || late:
			return refused(now, s, why), Refuse
		case see.Dead && !see.Acts:
			return back, Revert
		}
	case Reverting, Alone:
		switch {
		case see.Holds || see.Acts && (late || see.Silent || s.Stage == Alone):
			return State{Stage: Reverted, Why: s.Why}, Resettle
		case see.Silent && see.Waits && (late || s.Stage == Reverting):
			return State{Stage: Alone, Until: now.Add(l.Revert), Why: s.Why}, Release
		case see.Failed != "" || late:
			return State{Stage: Reverting, Until: now.Add(l.Revert), Why: s.Why}, Revert
		}
	}
	return s, None
}

// refused is a stage that is to end, from now on.
func refused(now time.Time, s State, why string) State {
	s.Why = why
	if now.Before(s.Until) {
		s.Until = now
	}
	return s
}
