#!/bin/sh
# A promotable service for containers. The image has only a shell: this file and the library come from the host.
. "$OCF_ROOT/lib/heartbeat/ocf-shellfuncs"
state=${OCF_RESKEY_dir:-$HA_RSCTMP}/$OCF_RESOURCE_INSTANCE
set_score() { [ -z "$OCF_RESKEY_CRM_meta_promoted_max" ] || /usr/sbin/crm_attribute --promotion -v 10; }
case $1 in
meta-data)
	echo '<resource-agent name="service"><version>1.1</version><parameters/><actions><action name="promote" timeout="20s"/>'
	echo '<action name="demote" timeout="20s"/></actions></resource-agent>'
	;;
start)
	echo started >"$state"
	set_score
	;;
promote) echo promoted >"$state" ;;
demote) echo started >"$state" ;;
stop) rm -f "$state" ;;
monitor)
	[ -e "$state" ] || exit "$OCF_NOT_RUNNING"
	! ocf_is_probe || set_score
	[ "$(cat "$state")" = started ] || exit "$OCF_RUNNING_MASTER"
	;;
*) exit "$OCF_ERR_UNIMPLEMENTED" ;;
esac
