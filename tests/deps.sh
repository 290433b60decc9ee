#!/bin/sh
# deps.sh [demo|play|test|lab|all|bench|vm|packages|debian13|release-test] - install what a target of the Makefile needs and this machine lacks.
#
#   demo   Go
#   play   also Python, for the web server of the README
#   test   also PostgreSQL, without a database of its own, and the tools that the lab's nodes use
#   lab    also a C compiler for the race detector, resource agents, HAProxy, pgBackRest, and Corosync and Pacemaker
#          unpacked in .tools/peer
#   all    also the peers and tools that any test of `make test-all` runs: Pacemaker, pcs, crmsh, sbd, ipmi_sim, ...
#   bench  the peers to measure; with BENCH=databases, Patroni, etcd and HAProxy
#   vm     qemu, what the virtual machines run, and Debian's kernel and a Debian with systemd in .tools/vm
#   packages  the tools that write repository metadata, for the package FORMATS in the environment
#   debian13  mmdebstrap, with which tests/trixie.sh makes that system
#   release-test  rpm and a static busybox
#
# Only root can install packages, with apt-get. Their services are neither started nor enabled. For other users the
# missing packages are listed, and the tests that need them are skipped.
set -eu
cd "$(dirname "$0")/.."
what=${1:-test}
PATH=$PATH:/usr/sbin:/sbin # apt-get needs them, and root lacks them after su

packages= need_go=
have() { command -v "$1" >/dev/null 2>&1; }
need() { # program or file, package
	if ! have "$1" && ! [ -e "$1" ]; then packages="$packages $2"; fi
}

go_version=1.27.5
go_sum_x86_64=4759eb3a2fe575e774414e1d470f4ba6306dabcd41721064d788ef09836a1476
go_sum_aarch64=925e6c32e83fc4081e5728484cfb43feefb530e39d38ee355a9753dba7d0993e

# From 1.21 on Go fetches by itself the version that go.mod asks for.
if have go; then
	case $(cd / && GOTOOLCHAIN=local go env GOVERSION 2>/dev/null) in
	go1.2[1-9]* | go1.[3-9][0-9]* | go[2-9]*) ;;
	*) need_go=yes ;;
	esac
else
	need_go=yes
fi
if [ "$need_go" ]; then
	have curl || have wget || packages="$packages curl ca-certificates"
	have unzip || have python3 || packages="$packages unzip"
fi

if [ "$what" = packages ]; then
	case ${FORMATS:-deb} in *deb*) need apt-ftparchive apt-utils ;; esac
	case ${FORMATS:-rpm} in *rpm*) need createrepo_c createrepo-c ;; esac
	what=demo
fi
case $what in
play) need /usr/bin/python3 python3 && what=demo ;;
debian13) need mmdebstrap mmdebstrap && what=demo ;;
release-test)
	need rpm rpm
	need /var/lib/dpkg/info/busybox-static.list busybox-static
	what=demo
	;;
esac
if [ "$what" != demo ]; then
	need ip iproute2
	need ps procps
fi
if [ "$what" != demo ] && [ "$what" != test ]; then
	need gcc gcc
	need /usr/include/stdlib.h libc6-dev
	need ping iputils-ping
	need /usr/lib/ocf/resource.d/heartbeat/IPaddr2 resource-agents
	need /usr/lib/ocf/resource.d/pacemaker/Dummy pacemaker-resource-agents
	need mkfs.ext4 e2fsprogs # for disks that hang
	need "/usr/lib/$(uname -m)-linux-gnu/faketime" libfaketime # for a database whose clock jumps
	need fuser psmisc # these two for Filesystem
	need modprobe kmod
	need xmllint libxml2-utils
	need dbus-daemon dbus-daemon
	need unshare util-linux
fi
if [ "$what" = all ]; then
	need /usr/sbin/corosync corosync
	need /usr/include/corosync/cpg.h libcpg-dev
	need /usr/include/corosync/quorum.h libquorum-dev
	need /usr/sbin/pacemakerd pacemaker
	need /usr/sbin/crm_mon pacemaker-cli-utils
	need /usr/sbin/corosync-qdevice corosync-qdevice
	need corosync-qnetd corosync-qnetd
	need certutil libnss3-tools
	need corosync-vqsim corosync-vqsim
	need /usr/sbin/pcs pcs
	need /usr/sbin/crm crmsh
	need /usr/sbin/sbd sbd
	need /usr/sbin/boothd booth
	need /usr/lib/ocf/resource.d/pacemaker/booth-site booth-pacemaker
	need /usr/sbin/fence_ipmilan fence-agents
	need /usr/lib/python3/dist-packages/requests python3-requests # for fence_redfish
	need ipmi_sim openipmi
	need ipmitool ipmitool
	need promtool prometheus
	need ha_cluster_exporter prometheus-hacluster-exporter
	need stress-ng stress-ng
	need systemctl systemd
	need /lib/systemd/system/dbus.service dbus
	need apt-ftparchive apt-utils
	need ansible-playbook ansible-core
	need /usr/lib/python3/dist-packages/apt python3-apt
	need podman podman # these five for bundles
	need crun crun
	need /usr/lib/podman/netavark netavark
	need iptables iptables
	need /var/lib/dpkg/info/busybox-static.list busybox-static # a dynamic busybox does not run in an empty image
	need man man-db
	need groff groff-base
	need bzip2 bzip2
	need python3 python3
	have chromium || need chromium-headless-shell chromium-headless-shell
	need /usr/share/fonts/truetype/dejavu fonts-dejavu-core
fi
case $what in lab | all)
	need haproxy haproxy
	need pgbackrest pgbackrest
	;;
esac
database= unpacked=
case $what in
test | all | vm) database=yes ;;
lab) database=yes unpacked=yes ;;
esac
if [ "$what" = bench ]; then
	case ${BENCH:-vrrp} in *vrrp*) need keepalived keepalived ;; esac
	if [ "${BENCH:-}" = remote ]; then
		for package in podman crun iptables corosync; do need $package $package; done
		need pacemakerd pacemaker
		need busybox busybox-static
		need /usr/lib/podman/netavark netavark
		# Unpacked, because the package would start its daemon.
		[ -d .tools/remote ] || (mkdir -p .tools/remote && cd .tools/remote && apt-get download -qq pacemaker-remote && dpkg -x ./*.deb .) || rm -rf .tools/remote
	fi
	[ "${BENCH:-}" != cpg ] || { need gcc gcc; need /usr/sbin/corosync corosync; need /usr/include/corosync/cpg.h libcpg-dev; }
	case ${BENCH:-} in *databases*)
		database=yes unpacked=yes
		need haproxy haproxy
		need patroni patroni
		need etcd etcd-server
		need /usr/lib/python3/dist-packages/etcd python3-etcd
		need perl perl # ocf:heartbeat:pgsql calls it
		;;
	esac
fi
if [ "$what" = bench ] && [ "${BENCH:-}" != databases ] && [ -d ../shared/peers/lab ]; then
	need python3 python3
	# Installed, since its lab cannot run what lies below .tools/peer, which is in the PATH too.
	need /usr/sbin/corosync corosync
	need /usr/sbin/pacemakerd pacemaker
	need /usr/sbin/crm_mon pacemaker-cli-utils
	need socat socat
	need nsenter util-linux
fi

if [ "$what" = vm ]; then
	need qemu-system-x86_64 qemu-system-x86
	need qemu-img qemu-utils
	need depmod kmod
	need xz xz-utils
	need losetup mount
	# What the machines run besides Holdfast.
	need busybox busybox-static
	need sg_persist sg3-utils
	need iscsid open-iscsi
	need lvm lvm2
	need mkfs.ext4 e2fsprogs
	need fuser psmisc
	need mmdebstrap mmdebstrap
	need /usr/sbin/sbd sbd
	need /usr/sbin/fence_scsi fence-agents
fi

updated=
install() { # packages
	echo "installing: $*"
	# Their services must neither start now nor be enabled for the next boot.
	temporary=/etc/systemd/system-preset/00-holdfast-deps.preset
	trap 'rm -f $temporary' EXIT
	trap 'exit 130' INT TERM HUP
	mkdir -p /etc/systemd/system-preset
	echo 'disable *' >$temporary
	if ! [ -e /usr/sbin/policy-rc.d ]; then
		temporary="$temporary /usr/sbin/policy-rc.d"
		printf '#!/bin/sh\nexit 101\n' >/usr/sbin/policy-rc.d
		chmod 755 /usr/sbin/policy-rc.d
	fi
	[ "$updated" ] || DEBIAN_FRONTEND=noninteractive apt-get update -qq || true
	updated=yes
	DEBIAN_FRONTEND=noninteractive apt-get install -qq -y --no-install-recommends --no-remove "$@" >/dev/null
	# shellcheck disable=SC2086 # a list of names
	rm -f $temporary
}

libraries() { # that packages need which are unpacked, not installed
	apt-cache depends "$@" | sed -n 's/.*Depends: \(lib[^ ]*\)$/\1/p' | sort -u
}

if [ "$packages" ]; then
	if have apt-get && [ "$(id -u)" = 0 ]; then
		# shellcheck disable=SC2086 # a list of names
		install $packages
	else
		echo "missing, and only root can install it:$packages" >&2
		echo "  apt-get install --no-install-recommends$packages" >&2
	fi
fi

# Debian has no axe-core, with which tests/web checks accessibility.
if [ "$what" = all ] && ! [ -e .tools/axe/axe.min.js ] && have npm; then
	mkdir -p .tools/axe
	(cd .tools/axe && npm pack --silent axe-core@4.14.2 >/dev/null &&
		echo "e371a5d1ea99627ab4c1a55c4bcea983e309887f5e86d91472c28a56c84f4d5c  axe-core-4.14.2.tgz" | sha256sum -c --quiet &&
		tar -xzf axe-core-4.14.2.tgz --strip-components=1 package/axe.min.js) || echo "cannot fetch axe-core: its checks are skipped" >&2
fi

# PostgreSQL's package would make a database, and start it with this machine.
if [ "$database" ] && ! ls /usr/lib/postgresql/*/bin/postgres >/dev/null 2>&1; then
	conf=/etc/postgresql-common/createcluster.conf
	if ! have apt-get || [ "$(id -u)" != 0 ]; then
		echo "missing, and only root can install it: postgresql" >&2
	else
		install postgresql-common || true
		if [ -e $conf ]; then
			cp -p $conf $conf.kept
			echo 'create_main_cluster = false' >>$conf
			install postgresql || true
			mv $conf.kept $conf
		fi
		ls /usr/lib/postgresql/*/bin/postgres >/dev/null 2>&1 || echo "that has failed: tests with PostgreSQL skip themselves" >&2
	fi
fi

# The commands and daemons that the tests compare ours with are those of Pacemaker 2.1.5; other versions say other things.
# Their libraries and schemas are installed, which start nothing.
peer="corosync pacemaker pacemaker-cli-utils"
if [ "$unpacked" ] && ! { have corosync && have pacemakerd && have crm_simulate; } && [ ! -e .tools/peer/usr/sbin/corosync ] && have apt-get && [ "$(id -u)" = 0 ]; then
	[ "$updated" ] || apt-cache show pacemaker >/dev/null 2>&1 || { DEBIAN_FRONTEND=noninteractive apt-get update -qq || true; }
	case $(apt-cache policy pacemaker | sed -n 's/.*Candidate: //p') in
	2.1.5-*)
		# shellcheck disable=SC2046,SC2086 # lists of names
		install pacemaker-common bzip2 $(libraries $peer)
		echo "fetching $peer to .tools/peer"
		rm -rf .tools/peer.new
		mkdir -p .tools/peer.new
		# shellcheck disable=SC2086 # a list of names
		if (cd .tools/peer.new && apt-get download -qq $peer 2>/dev/null && for p in *.deb; do dpkg -x "$p" . || exit 1; done); then
			rm .tools/peer.new/*.deb
			rm -rf .tools/peer
			mv .tools/peer.new .tools/peer
		else
			echo "that has failed: tests that compare with Pacemaker skip themselves" >&2
		fi
		;;
	*) echo "Pacemaker 2.1.5 cannot be had here: tests that compare with it skip themselves" ;;
	esac
fi

if [ "$what" = vm ] && ! [ -e .tools/vm/kernel ]; then
	have apt-get || { echo "tests/vm needs Debian's kernel, and there is no apt-get to fetch it with" >&2; exit 1; }
	name=$(apt-cache depends linux-image-amd64 | sed -n 's/.*Depends: \(linux-image-[0-9].*\)/\1/p' | head -n 1)
	[ "$name" ] || { echo "apt-cache does not know linux-image-amd64: run apt-get update" >&2; exit 1; }
	echo "fetching $name to .tools/vm"
	rm -rf .tools/vm
	mkdir -p .tools/vm/unpacked
	(cd .tools/vm && apt-get download -qq "$name" 2>/dev/null) || { echo "apt-get download $name has failed" >&2; exit 1; }
	dpkg -x .tools/vm/"$name"_*.deb .tools/vm/unpacked
	rm .tools/vm/"$name"_*.deb
	depmod -b .tools/vm/unpacked "${name#linux-image-}"
	mv .tools/vm/unpacked .tools/vm/kernel
fi

# A Debian with systemd and LVM, for the tests of the package and its units. Without it only those skip themselves.
if [ "$what" = vm ] && ! [ -e .tools/vm/debian ]; then
	echo "fetching Debian with systemd to .tools/vm"
	rm -rf .tools/vm/part
	if mmdebstrap --quiet --variant=minbase --include=systemd,systemd-sysv,dbus,procps,iproute2,udev,kmod,psmisc,lvm2,e2fsprogs,resource-agents --aptopt='Acquire::Languages "none"' \
		--dpkgopt='path-exclude=/usr/share/doc/*' --dpkgopt='path-exclude=/usr/share/man/*' --dpkgopt='path-exclude=/usr/share/locale/*' \
		bookworm .tools/vm/part; then
		rm -rf .tools/vm/part/var/cache/apt .tools/vm/part/var/lib/apt/lists .tools/vm/part/dev
		mv .tools/vm/part .tools/vm/debian
	else
		echo "Debian cannot be fetched, so that the tests with systemd are skipped" >&2
		rm -rf .tools/vm/part
	fi
fi

# The packages of DLM and GFS2, which the machines install.
if [ "$what" = vm ] && ! [ -e .tools/vm/dlm ]; then
	rm -rf .tools/vm/part
	mkdir .tools/vm/part
	(cd .tools/vm/part && apt-get download -qq dlm-controld lvm2-lockd gfs2-utils libdlm3 libdlmcontrol3 \
		libsanlock-client1 libcfg7 libcmap4 libcpg4 libquorum5 libcorosync-common4 libqb100 2>/dev/null) ||
		{ echo "cannot download the packages of DLM and GFS2" >&2; exit 1; }
	mv .tools/vm/part .tools/vm/dlm
fi

[ "$need_go" ] || exit 0
[ ! -x .tools/go/bin/go ] || exit 0
machine=$(uname -m)
case $machine in
x86_64) arch=amd64 sum=$go_sum_x86_64 ;;
aarch64) arch=arm64 sum=$go_sum_aarch64 ;;
*) echo "Go $go_version is needed: https://go.dev/doc/install" >&2; exit 1 ;;
esac
module=toolchain@v0.0.1-go$go_version.linux-$arch
case ${GOPROXY:-} in
http://* | https://*) proxy=${GOPROXY%%[,|]*} ;;
*) proxy=https://proxy.golang.org ;;
esac
url=$proxy/golang.org/toolchain/@v/${module#*@}.zip
echo "fetching Go $go_version to .tools/go"
rm -rf .tools/fetch
mkdir -p .tools/fetch
if have curl; then curl -fsSL -o .tools/fetch/go.zip "$url"; else wget -q -O .tools/fetch/go.zip "$url"; fi
echo "$sum  .tools/fetch/go.zip" | sha256sum -c --quiet || { echo "$url is not what it should be" >&2; exit 1; }
if have unzip; then unzip -q .tools/fetch/go.zip -d .tools/fetch; else python3 -m zipfile -e .tools/fetch/go.zip .tools/fetch; fi
rm -rf .tools/go
mv ".tools/fetch/golang.org/$module" .tools/go
chmod +x .tools/go/bin/* .tools/go/pkg/tool/linux_$arch/*
rm -rf .tools/fetch
