#!/bin/sh
# The agent of the fault matrix, installed as ocf:lab:app, db, vm and storage.
# app is a writer and a listener. Its monitor sees only the listener, so an interrupted start or stop leaves a writer
# behind while the monitor says "not running". db is promotable: its promoted instance runs the primary process.
# vm can live-migrate (vm.go), and needs storage, which cannot stop while vm runs.
type=${0##*/} op=$1 dir=/run/matrix
if [ "$op" = meta-data ]; then
	cat <<-XML
		<resource-agent name="$type"><version>1.1</version>
		<parameters><parameter name="release"><content type="string"/></parameter></parameters>
		<actions><action name="start" timeout="60s"/><action name="stop" timeout="60s"/>
		<action name="promote" timeout="60s"/><action name="demote" timeout="60s"/>
		<action name="monitor" timeout="60s" interval="5s"/></actions></resource-agent>
	XML
	exit
fi
read -r node </etc/hostname
[ -d $dir ] || mkdir -p $dir
[ "$op.${OCF_RESKEY_CRM_meta_interval:-0}" != monitor.0 ] || op=probe

# The date of busybox, in a bundle, has no milliseconds. A new process has them in /proc.
now() { stat -Lc %y /proc/self | cut -c12-23; }
log() { [ "$op" = monitor ] || echo "$(now) $node $type $op $*" >>/run/lab/operations; }
is_running() { [ -s "$dir/$1" ] && read -r pid <"$dir/$1" && kill -0 "$pid" 2>/dev/null; }
start_process() {
	is_running "$1" || [ "$(setsid matrix-workload "$@" </dev/null 2>>/run/lab/operations & echo $! >"$dir/$1")" = ready ]
}
stop_process() {
	while is_running "$1"; do kill -9 "$pid"; sleep 0.02; done
	rm -f "$dir/$1"
}
# The test makes an operation slow by creating its gate file.
pass_gate() {
	gate=/run/lab/gate.${1:-$op}.$node
	[ ! -e "$gate" ] || : >"$gate.reached"
	while [ -e "$gate" ]; do sleep 0.2; done
}
fail_once() { ! rm "$dir/fail-${1:-$op}" 2>/dev/null; }
hand_over() {
	echo "$node $OCF_RESKEY_CRM_meta_migrate_target" >/run/lab/handover
	while [ -e /run/lab/handover ]; do sleep 0.1; done
	! is_running vm
}

run_operation() {
	case $type.$op in
	app.start) start_process writer 82 && pass_gate && start_process listener 80 ;;
	app.stop) stop_process listener && fail_once && pass_gate && stop_process writer ;;
	app.monitor | app.probe) pass_gate && is_running listener || return 7 ;;
	db.start) : >$dir/replica ;;
	db.promote) start_process primary 81 && pass_gate && : >$dir/promoted ;;
	db.demote) rm -f $dir/promoted && stop_process primary ;;
	db.stop) stop_process primary && rm -f $dir/promoted $dir/replica ;;
	db.monitor | db.probe)
		pass_gate
		[ -e $dir/replica ] || return 7
		[ ! -e $dir/promoted ] || return 8
		;;
	vm.start | vm.receive) start_process vm 83 ;;
	vm.release) stop_process vm ;;
	vm.stop) stop_process vm && sleep 0.3 ;; # in which the guest loses power
	vm.monitor | vm.probe) is_running vm || return 7 ;;
	vm.migrate_to) pass_gate copy && fail_once copy && hand_over && pass_gate && fail_once ;;
	vm.migrate_from) pass_gate && fail_once && is_running vm ;;
	storage.start) : >$dir/mounted ;;
	storage.stop) pass_gate unmount && ! is_running vm && rm -f $dir/mounted ;;
	storage.probe | vm.prepare) [ -e $dir/mounted ] || return 7 ;;
	*.validate-all) ;;
	*) return 3 ;;
	esac
}

log begin
run_operation
rc=$?
log "end rc=$rc"
exit $rc
