package executor

import (
	"context"
	"strings"

	"github.com/holdfast-ha/holdfast/cib/lrm"
)

// Attempt is the outcome of an agent's operation that a person ran by hand.
type Attempt struct {
	Outcome
	// Stdout and Stderr are the last parts of its output.
	Stdout, Stderr string
}

// ByHand runs one operation of an OCF agent at once, without the queue, in the same way as the cluster runs it. People use
// it to see what an agent says; the cluster is not told about the result. Run must be running.
func (e *Executor) ByHand(ctx context.Context, op Op) Attempt {
	if op.TimeoutMs <= 0 {
		op.TimeoutMs = defaultTimeout.Milliseconds()
	}
	if op.Class != "ocf" {
		out, _ := e.perform(ctx, op)
		return Attempt{Outcome: out, Stderr: out.Output}
	}
	path, err := e.agentPath(op.Provider, op.Type)
	if err != nil {
		return Attempt{Outcome: notStarted(op.Type, err)}
	}
	if op.Params, _, err = e.secrets(op); err != nil {
		return Attempt{Outcome: withoutSecrets}
	}
	x, err := e.exec(ctx, op, path, op.Task, e.ocfEnvironment(op), nil)
	if err != nil {
		return Attempt{Outcome: notStarted(path, err)}
	}
	out, _ := ended(op, x)
	if out.Status == lrm.Done {
		out.RC = ocfCode(x.Code)
	}
	if out.ExitReason == "" {
		out.ExitReason = exitReason(string(x.Stderr))
	}
	return Attempt{Outcome: out, Stdout: strings.ToValidUTF8(string(x.Stdout), "?"), Stderr: strings.ToValidUTF8(string(x.Stderr), "?")}
}
