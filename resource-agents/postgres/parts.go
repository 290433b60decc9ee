package postgres

// An action works through small parts, each with one subject. They share the instance, which holds the parameters and
// the state of this one call. The decisions that involve other members are in package arbitration.

// The parts that observe.
type (
	// dataDir reads and writes the files of the data directory.
	dataDir struct{ *instance }
	// timelineFiles reads the timelines in pg_wal, and keeps their history files consistent.
	timelineFiles struct{ *instance }
	// diskWatch finds full disks.
	diskWatch struct{ *instance }
	// diskProbe finds hung disks, without touching them itself.
	diskProbe struct{ *instance }
	// peers reads and publishes the record and the members' reports.
	peers struct{ *instance }
	// inspector turns PostgreSQL's own statistics into a health report.
	inspector struct{ *instance }
	// prober connects to servers as their clients do.
	prober struct{ *instance }
	// watermarks compares the data with the WAL position that is stored outside of it.
	watermarks struct{ *instance }
)

// The parts that act on either engine.
type (
	// supervisor runs a monitor: it observes, asks package arbitration, and calls the other parts.
	supervisor struct{ *instance }
	// lifecycle starts, parks and restarts the server.
	lifecycle struct{ *instance }
	// election locks and promotes a replica.
	election struct{ *instance }
	// quorum maintains the synchronous standby quorum of a primary.
	quorum struct{ *instance }
	// scores publishes promotion scores.
	scores struct{ *instance }
	// resyncer points a replica to the primary, and replaces its data if it cannot follow.
	resyncer struct{ *instance }
	// process launches and signals the server's processes.
	process struct{ *instance }
	// programs runs the server's programs with their environment.
	programs struct{ *instance }
)

// The parts that act on PostgreSQL only.
type (
	// baseBackup runs pg_basebackup and pg_rewind.
	baseBackup struct{ *instance }
	// replayer finishes WAL replay before a promotion.
	replayer struct{ *instance }
	// restorer controls when restore_command runs.
	restorer struct{ *instance }
	// walArchive keeps the archive free of gaps across failovers.
	walArchive struct{ *instance }
	// slotMirror mirrors the primary's replication slots.
	slotMirror struct{ *instance }
	// managedConfig applies and checks settings.
	managedConfig struct{ *instance }
)

func (x *instance) dir() dataDir           { return dataDir{x} }
func (x *instance) wal() timelineFiles     { return timelineFiles{x} }
func (x *instance) diskWatch() diskWatch   { return diskWatch{x} }
func (x *instance) diskProbe() diskProbe   { return diskProbe{x} }
func (x *instance) peers() peers           { return peers{x} }
func (x *instance) inspector() inspector   { return inspector{x} }
func (x *instance) prober() prober         { return prober{x} }
func (x *instance) watermarks() watermarks { return watermarks{x} }
func (x *instance) supervisor() supervisor { return supervisor{x} }
func (x *instance) lifecycle() lifecycle   { return lifecycle{x} }
func (x *instance) election() election     { return election{x} }
func (x *instance) quorum() quorum         { return quorum{x} }
func (x *instance) scores() scores         { return scores{x} }
func (x *instance) resyncer() resyncer     { return resyncer{x} }
func (x *instance) process() process       { return process{x} }
func (x *instance) programs() programs     { return programs{x} }
func (x *instance) pg() postgreSQL         { return postgreSQL{x} }
func (x *instance) backup() baseBackup     { return baseBackup{x} }
func (x *instance) replayer() replayer     { return replayer{x} }
func (x *instance) restorer() restorer     { return restorer{x} }
func (x *instance) archive() walArchive    { return walArchive{x} }
func (x *instance) slots() slotMirror      { return slotMirror{x} }
func (x *instance) config() managedConfig  { return managedConfig{x} }
