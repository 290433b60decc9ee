#!/bin/sh
# build.sh [VERSION] - makes the packages, their apt and dnf repository metadata, and SHA256SUMS. Without a version it
# is the program's own, with the number of commits and the commit behind it, so that a later package counts as newer
# and a release as newer than all before it.
#
# ARCHS and FORMATS leave out what is not needed. DIST is the output directory, and BIN has programs of this machine's
# architecture to package instead of building them.
set -eu
cd "$(dirname "$0")/../.."
formats=${FORMATS:-deb rpm} dist=${DIST:-dist} hcs=${BIN:-bin}/hcs
nfpm=.tools/nfpm
if ! [ -x $nfpm ]; then
	# With the settings of `make build`, it shares the compiled standard library.
	CGO_ENABLED=0 GOBIN=$PWD/.tools GOFLAGS=-trimpath "$GO" install github.com/goreleaser/nfpm/v2/cmd/nfpm@v2.46.3
fi

VERSION=${1:-$("$hcs" --version | cut -d ' ' -f 3)~git$(git rev-list --count HEAD).$(git rev-parse --short=7 HEAD)}
SOURCE_DATE_EPOCH=$(git log -1 --format=%ct)
stage=$(mktemp -d)
trap 'rm -rf "$stage"' EXIT
trap 'exit 1' INT TERM
rm -rf "$dist"
mkdir -p "$dist"

install_into() { # package, make target, more variables
	package=$1
	shift
	make -s -o build "$@" HCS="$hcs" DESTDIR="$stage/$package" UNITDIR=/usr/lib/systemd/system >/dev/null
}

for ARCH in ${ARCHS:-amd64 arm64}; do
	rm -rf "${stage:?}"/*
	[ "${BIN:-}" ] || CGO_ENABLED=0 GOARCH=$ARCH "$GO" build -trimpath -ldflags '-s -w' -o "$stage/bin/" ./cmd/...
	install_into holdfast install-node BIN="${BIN:-$stage/bin}"
	cp -r README.md CHANGELOG.md SECURITY.md docs conf/ansible "$stage/holdfast/usr/share/doc/holdfast/"
	install_into holdfast-remote install-remote BIN="${BIN:-$stage/bin}"
	rm -r "$stage"/holdfast*/usr/lib/firewalld # the yaml files add these, so that no rpm owns the directories
	export VERSION ARCH SOURCE_DATE_EPOCH
	for format in $formats; do
		rm -rf "$stage/holdfast-commands"
		# Debian and SLES 15 have Pacemaker's daemons in /usr/lib, RHEL and later SUSE releases in /usr/libexec.
		install_into holdfast-commands install-commands DAEMONDIR=/usr/lib/pacemaker
		[ "$format" != rpm ] || install_into holdfast-commands install-commands DAEMONDIR=/usr/libexec/pacemaker
		for name in holdfast holdfast-commands holdfast-remote; do
			sed "s|@STAGE@|$stage/$name|" conf/packages/$name.yaml >"$stage/$name.yaml"
			$nfpm package --config "$stage/$name.yaml" --packager "$format" --target "$dist/"
		done
	done
done

cd "$dist"
case $formats in *deb*)
	apt-ftparchive packages . >Packages
	apt-ftparchive -o APT::FTPArchive::Release::Origin=Holdfast release . >"$stage/Release"
	mv "$stage/Release" Release
	;;
esac
case $formats in *rpm*) createrepo_c --quiet . ;; esac
sha256sum holdfast* >SHA256SUMS
