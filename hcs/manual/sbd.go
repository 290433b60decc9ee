package manual

// sbd is sbd.8.
func sbd() string {
	r := newPage("sbd", 8, "sbd", "Fence nodes through shared disks, and self-fence with a watchdog")
	r.heading("SYNOPSIS")
	r.line(`\fBsbd\fR [\fIOPTIONS\fR] \fICOMMAND\fR [\fIOPERANDS\fR]`)
	r.heading("DESCRIPTION")
	r.text(`With sbd a node that has a hardware watchdog can be fenced without a power switch. The other nodes
write a message for it on a shared disk, and the node resets itself when it reads the message. It also resets itself
when it can no longer read the disk. One to three disks can be used. Each has 255 slots in the format of sbd 1.5, so
Debian's sbd and this one can share them. Without a disk a node resets itself when it loses quorum.

sbd -h lists the commands and their options.`)
	r.heading("SETTING UP")
	r.text(`Run this on one node of the running cluster. All data on the disk is lost:

  hcs stonith sbd device setup device=/dev/disk/by-id/DISK
  hcs stonith sbd enable device=/dev/disk/by-id/DISK

The second command writes the settings on every node, and lets sbd start with the node. Then do a rolling restart:

  hcs cluster stop
  hcs cluster start

When the sbd watcher runs on every node (see hcs stonith sbd status), create the fence device:

  hcs stonith create disk fence_sbd

From then on a node runs resources only while its watcher is running.

Without a disk, leave out device= in the commands above. Instead of creating a fence device, set the cluster
property stonith-watchdog-timeout to at least twice SBD_WATCHDOG_TIMEOUT. A lost node then counts as fenced after
that time, if sbd ran on it without a disk when the node was last seen. This needs three nodes or a quorum device,
because two nodes alone cannot decide which of them survives.`)
	r.heading("WHEN A NODE IS RESET")
	r.text(`sbd feeds the watchdog as long as the node can read its slot: on one disk if there are one or two, on
two disks if there are three. If the node cannot read its slot, sbd feeds the watchdog only while the cluster has
quorum and is not fencing this node. Without disks, corosyncd and crmd must answer and the cluster must have quorum.
A node that waits for the decision of a quorum device keeps running as long as that device answers.
If sbd stops feeding the watchdog, the watchdog resets the node. This also happens when sbd hangs or is killed.

A node that has shut down cleanly (hcs cluster stop) is not reset. If it has left resources running, as in maintenance,
sbd cannot fence it. They stay blocked until it is started again, or until you power it off and run hcs stonith confirm.
The same applies to a node that is missing when the whole cluster starts, if it last ran unmanaged resources: the
other nodes cannot know whether it has lost power or has shut down.

If crmd has ended in any other way, sbd refuses to stop, because resources may still be running. Start crmd again,
or let the node be fenced.`)
	r.heading("TIMEOUTS")
	r.text(`The timeouts are stored in the header of the disk (see sbd dump) and are the same for every node. A node counts as fenced when msgwait has passed after the
message was written. So fencing takes that long, and msgwait must be at least twice the watchdog's timeout. hcs doctor timeouts checks these timeouts together
with all others.`)
	r.heading("FILES")
	r.item("/etc/default/sbd, /etc/sysconfig/sbd", `SBD_DEVICE, SBD_WATCHDOG_DEV, SBD_WATCHDOG_TIMEOUT, SBD_PACEMAKER, SBD_STARTMODE, SBD_DELAY_START, SBD_TIMEOUT_ACTION and SBD_OPTS,
as for Debian's sbd.`)
	r.item("/run/sbd.pid.state", `The disks, slot and watchdog of the running watcher, next to its pid file. The other nodes
check their fence devices against it.`)
	r.heading("EXIT STATUS")
	r.text(`0 for success, 1 for an error; the reason is written to standard error. sbd message succeeds when the
message was written to more than half of the disks. If the message resets the node or powers it off, msgwait must
have passed too.`)
	r.heading("SEE ALSO")
	r.line(`\fBhcs\-stonith\fR(8), \fBhcs\-doctor\fR(8), \fBcluster.toml\fR(5)`)
	return r.String()
}
