package lrm

// OriginNeverRan marks (as crm-debug-origin) a failed stop of a resource that has not run on the node since it
// was last known to be stopped there: nothing can be left running, so that there is nothing to fence the node for.
const OriginNeverRan = "never_ran"

// OriginUnderWay marks a pending operation that whoever plans has ordered and waits for. The plan has to contain it, so that what
// depends on it goes on waiting.
const OriginUnderWay = "under_way"

// OriginPromoted marks a record that replaces that of a promotion without changing the role: a reload, which history
// has as a start, a failed probe, or a failure that no operation has caused.
const OriginPromoted = "promoted"

// OriginMigration marks a part of a live migration that Holdfast has carried out. The other part is looked for under the name that the
// history has for the resource, which for an instance of an anonymous clone is not its id.
const OriginMigration = "migration"

// StopDisowned reports whether the exit code of a stop says that the agent never started the resource on the node, and
// cannot tell whether it runs there. Only Holdfast's own agents give "not configured" that meaning.
func StopDisowned(provider string, rc RC) bool {
	return provider == "holdfast" && rc == RCNotConfigured
}

// OriginInconclusive marks a probe that is recorded as failed because its answer is no evidence: an earlier operation
// did not complete, or the agent cannot check what it has started. The resource is recovered, whatever on-fail says.
const OriginInconclusive = "inconclusive"

// AttrStoppedSince is true on the record of a failure after which the resource was stopped. The record of that stop is
// overwritten, and after a later demotion nothing else would say that the failure is over. Pacemaker does not have it.
const AttrStoppedSince = "stopped-since"

// LeavesPromoted reports whether the instance is promoted after this operation.
func (o *Op) LeavesPromoted() bool {
	return o != nil &&
		(o.Task == "promote" && o.RC == RCOK || o.RC.Effective() == RCPromoted || o.Origin == OriginPromoted)
}
