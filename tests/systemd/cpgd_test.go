package systemd

// cpgdRing succeeds once the running cpgd has had a ring of all nodes.
const cpgdRing = `systemctl is-active holdfast-cpgd
journalctl -o cat _SYSTEMD_INVOCATION_ID=$(systemctl show -P InvocationID holdfast-cpgd) |
	grep -F 'nodes="[1 2 3]"'`

func (x *cluster) awaitCPGRing() {
	x.Helper()
	for _, node := range x.Names() {
		x.untilSucceeds(node, cpgdRing)
	}
}

// checkCPGDaemon starts cpgd in both ways. The resource stays, so that the later steps run with cpgd.
func checkCPGDaemon(x *cluster) {
	const isInactive = `[ "$(systemctl is-active holdfast-cpgd)" = inactive ]`
	x.sh("n1", isInactive+`
hcs config export >/root/before.toml; { cat /root/before.toml; printf '[cpg]\nenabled = true\n'; } >/root/cpg.toml
hcs apply --yes /root/cpg.toml`)
	x.awaitCPGRing()
	x.want("n2", "systemctl stop holdfast-cpgd", 4, "may be requested by dependency only")
	for _, signal := range []string{"HUP", "KILL"} { // a package upgrade, a crash
		pid := x.sh("n2", "pidof cpgd")
		x.sh("n2", "kill -"+signal+" "+pid)
		x.untilSucceeds("n2", `systemctl is-active holdfast-cpgd && [ "$(pidof cpgd)" != `+pid+" ]")
		x.untilSucceeds("n2", cpgdRing)
	}
	x.sh("n1", "hcs apply --yes /root/before.toml")
	for _, node := range x.Names() {
		x.untilSucceeds(node, isInactive)
	}
	x.sh("n1", "hcs resource create dlm ocf:holdfast:controld --disabled --force")
	x.awaitCPGRing()
}
