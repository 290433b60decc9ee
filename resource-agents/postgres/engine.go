package postgres

import (
	"context"
	"path/filepath"

	"github.com/holdfast-ha/holdfast/resource-agents/arbitration"
)

// engine is what PostgreSQL and openGauss do in different ways. What is decided, and in which order, is the same for both.
type engine interface {
	traits() traits
	// environment are the variables that a program of the server needs, by its path.
	environment(program string) []string
	// replaceAdvice tells an administrator how to have this node's database replaced by that of the primary.
	replaceAdvice() string
	// sql asks the server of this node. The answer has a line for each row, with | between the columns.
	sql(ctx context.Context, statements ...string) (string, error)
	// set changes settings of the running server, given as names and values. They outlast it.
	set(ctx context.Context, pairs ...string) error
	facts(ctx context.Context) (facts, error)
	// term is that of the newest write which this node has.
	term(facts) uint64

	serverEngine
	replicaEngine
	primaryEngine
}

// serverEngine starts the server, and looks at one that cannot be asked.
type serverEngine interface {
	// start starts the server as a replica that receives from nobody, and waits until it answers.
	start(ctx context.Context) error
	// standby reports whether the server runs as a replica. It does not ask the server.
	standby() bool
	// replaying says how much a starting server has read, and whether it waits for a disk or for a program.
	replaying() (read uint64, busy bool)
	// accepts reports whether a server that does not answer the agent may lack nothing of its log.
	accepts(ctx context.Context) bool
	// checkpoint is the position from which a server replays, 0 if that is not known.
	checkpoint() uint64
	// park makes a stopped primary a replica without starting it, and returns where its log ends.
	park() (uint64, error)
	// repair makes this node's database a copy of another node's, and starts it. With copyAll nothing of the old one is kept.
	repair(ctx context.Context, from, how string) error
}

// replicaEngine looks after a replica.
type replicaEngine interface {
	// detach cuts it off from wherever it receives, and waits until it knows what it has.
	detach(ctx context.Context) (facts, error)
	// receive sets from whom it receives.
	receive(ctx context.Context, from string) error
	// fetch takes from a better replica what it lacks. The error is errApart if it cannot.
	fetch(ctx context.Context, from arbitration.Member) error
	// apart reports whether it is known to have writes that are not in another server's history.
	apart(ctx context.Context, f facts, term uint64, other string) (bool, error)
	// strayed reports whether it receives nothing from the primary until it is rewound, and forsaken, until it is copied.
	strayed(ctx context.Context, f facts, m arbitration.Member, primary string) bool
	forsaken(ctx context.Context, f facts, primary string) bool
	// stalled is the error of one that goes on only after a restart.
	stalled(ctx context.Context, f facts) error
	// retire takes from it what belongs to a primary.
	retire(ctx context.Context)
	// prepare returns the record after a promotion of m. undo is for one that does not come about.
	prepare(r arbitration.Record, m arbitration.Member) (next arbitration.Record, undo func() error, err error)
	// promote has it take the writes in a term.
	promote(ctx context.Context, term uint64) (facts, error)
}

// primaryEngine looks after a primary.
type primaryEngine interface {
	// admit lets these nodes receive from it.
	admit(ctx context.Context, others []string) error
	// prune gives up what it keeps for nodes that will not come back.
	prune(ctx context.Context, here []string) error
	// receivers are its own position, and the replicas.
	receivers(ctx context.Context) (own uint64, list []receiver, err error)
	// heeded reports whether commits wait since the rule was changed.
	heeded(ctx context.Context) (bool, error)
	// refuseWrites makes the database read-only, or writable again.
	refuseWrites(ctx context.Context, refuse bool) error
}

// traits are the constants of an engine.
type traits struct {
	name   string
	server string // the program
	log    string // the directory of the write-ahead log
	relays bool   // a replica can receive from another one
}

// engineOf knows openGauss by its program, or by its data directory: a probe has to be right with wrong parameters too.
func engineOf(x *instance) engine {
	if dir := x.call.Text("bindir"); dir != "" && exists(filepath.Join(dir, gaussServer)) || exists(x.file(gaussState)) {
		return openGauss{x}
	}
	return postgreSQL{x}
}

// name is that of the server's product.
func (x *instance) name() string { return x.engine.traits().name }

func (x *instance) isOpenGauss() bool {
	_, ok := x.engine.(openGauss)
	return ok
}

// isPostgres reports whether the engine is a PostgreSQL that is not being promoted from its parked state.
func (x *instance) isPostgres() bool {
	_, ok := x.postgres()
	return ok
}
