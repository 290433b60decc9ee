package remote

import "testing"

// mountAgent cannot start without a mount.
const mountAgent = `#!/bin/sh
state=/run/state-$OCF_RESOURCE_INSTANCE
case $1 in
meta-data) echo '<resource-agent name="mount"><version>1.1</version><parameters/><actions/></resource-agent>' ;;
monitor) [ -e $state ] || exit 7 ;;
stop) rm -f $state ;;
start) mountpoint -q /srv/late && : >$state || exit 1 ;;
esac
`

func TestFailedStart_IsRetriedWhenAMountAppears(t *testing.T) {
	t.Parallel()
	w := start(t)
	member, spare := w.Node("n1"), w.Node("n2")
	for _, name := range []string{"n1", "n2", "n3"} {
		w.Must(w.Node(name).WriteFile("/usr/lib/ocf/resource.d/lab/mount", []byte(mountAgent), 0o755))
	}
	w.Must(w.remote.WriteFile("/usr/lib/ocf/resource.d/lab/mount", []byte(mountAgent), 0o755))
	const mount = "mkdir /srv/late && mount -t tmpfs late /srv/late"
	w.run(spare, mount)
	w.Modify("configuration", `<configuration><resources>
<primitive id="pinned" class="ocf" provider="lab" type="mount"/>
<primitive id="moved" class="ocf" provider="lab" type="mount"/>
<clone id="unique-clone"><meta_attributes id="unique-meta"><nvpair id="unique-max" name="clone-max" value="1"/>
<nvpair id="unique-on" name="globally-unique" value="true"/></meta_attributes>
<primitive id="unique" class="ocf" provider="lab" type="mount"/></clone></resources><constraints>
<rsc_location id="moved-n4" rsc="moved" node="n4" score="100"/>
<rsc_location id="moved-n2" rsc="moved" node="n2" score="50"/>
<rsc_location id="pinned-n4" rsc="pinned"><rule id="pinned-rule" score="-INFINITY">
<expression id="pinned-expression" attribute="#uname" operation="ne" value="n4"/></rule></rsc_location>
<rsc_location id="unique-n1" rsc="unique-clone"><rule id="unique-rule" score="-INFINITY">
<expression id="unique-expression" attribute="#uname" operation="ne" value="n1"/></rule></rsc_location>
</constraints></configuration>`)
	w.awaitOutput(member, "cibadmin -Q", "fail-count-pinned#", "fail-count-unique:0#", "fail-count-moved#")
	for _, n := range w.Nodes() { // any of them may host the connection
		w.awaitOutput(n, "crm_resource --locate -r moved", "running on: n2")
	}
	w.Idle()
	w.run(member, mount)
	w.run(w.remote, mount)
	w.awaitOutput(member, "ls /run", "state-unique:0")
	w.awaitOutput(w.remote, "ls /run", "state-pinned")
	w.expect(w.Idle(), "cibadmin -Q", "fail-count-moved#", "!fail-count-pinned#")
}

func TestCleanup_IsRepeatedForANodeThatHasMissedIt(t *testing.T) {
	t.Parallel()
	w := start(t)
	const findFailure = "crm_mon -1 | grep 'broken.*start.* on n4' || echo no failure"
	w.Must(w.Fault("broken", "start", "n4", "fail 1"))
	w.Modify("configuration", `<configuration><resources>
<primitive id="broken" class="ocf" provider="lab" type="journal"/></resources><constraints>
<rsc_location id="broken-on-n4" rsc="broken" node="n4" score="100"/></constraints></configuration>`)
	w.awaitOutput(w.member(), findFailure, "on n4")
	w.run(w.member(), "hcs resource disable broken")
	host := w.awaitHost()

	w.cutPath(host)
	w.run(w.member(), "crm_resource --cleanup -r broken") // it is sent over the broken path
	w.awaitHost(host)
	w.proveMonitored() // n4 has joined through its new host
	w.awaitOutput(w.member(), findFailure, "no failure")
}
