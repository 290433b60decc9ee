package lrm

// JoinTimedOut is the join attribute in the node_state of a member that is expected to be down, and whose crmd has not
// answered in time. Nothing waits for its probes, and what it has left running is unmanaged. Pacemaker does not write
// this value, and takes such a node for pending.
const JoinTimedOut = "timeout"
