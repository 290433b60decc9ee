#!/bin/sh
# build.sh [VERSION] - makes the packages, their apt and dnf repository metadata, and SHA256SUMS. Without a version it
# is the program's own, with the number of commits and the commit behind it, so that a later package counts as newer
# and a release as newer than all before it.
#
# ARCHS and FORMATS (deb, rpm, tar) select what is made. DIST is the output directory, and BIN has programs of this
# machine's architecture to package instead of building them. Times come from the commit, and modes are normalized, so
# that the result is reproducible.
set -eu
cd "$(dirname "$0")/../.."
umask 022
export LC_ALL=C TZ=UTC
formats=${FORMATS:-deb rpm} dist=${DIST:-dist} hcs=${BIN:-bin}/hcs
nfpm=.tools/nfpm
make -s $nfpm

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

normalize() {
	chmod -R u=rwX,go=rX "$@"
	find "$@" -exec touch --no-dereference --date="@$SOURCE_DATE_EPOCH" {} +
}

make_archive() {
	top=holdfast-$VERSION-linux-$ARCH
	mkdir "$stage/$top"
	cp -r "${BIN:-$stage/bin}" "$stage/$top/bin"
	cp -r LICENSE "$licenses" README.md CHANGELOG.md SECURITY.md docs conf/ansible "$stage/$top/"
	normalize "$stage/$top"
	tar -C "$stage" --format=gnu --sort=name --owner=0 --group=0 --numeric-owner -cf "$stage/$top.tar" "$top"
	gzip --no-name <"$stage/$top.tar" >"$dist/$top.tar.gz"
}

licenses=$stage/THIRD-PARTY-LICENSES
for ARCH in ${ARCHS:-amd64 arm64}; do
	rm -rf "${stage:?}"/*
	[ "${BIN:-}" ] || CGO_ENABLED=0 GOARCH=$ARCH "$GO" build -trimpath -ldflags '-s -w' -o "$stage/bin/" ./cmd/...
	conf/packages/licenses.sh >"$licenses"
	install_into holdfast install-node BIN="${BIN:-$stage/bin}"
	cp -r "$licenses" README.md CHANGELOG.md SECURITY.md docs conf/ansible "$stage/holdfast/usr/share/doc/holdfast/"
	install_into holdfast-remote install-remote BIN="${BIN:-$stage/bin}"
	install -D "$licenses" -m 644 -t "$stage/holdfast-remote/usr/share/doc/holdfast-remote"
	rm -r "$stage"/holdfast*/usr/lib/firewalld # the yaml files add these, so that no rpm owns the directories
	export VERSION ARCH SOURCE_DATE_EPOCH
	for format in $formats; do
		[ "$format" != tar ] || { make_archive; continue; }
		rm -rf "$stage/holdfast-commands"
		# Debian and SLES 15 have Pacemaker's daemons in /usr/lib, RHEL and later SUSE releases in /usr/libexec.
		install_into holdfast-commands install-commands DAEMONDIR=/usr/lib/pacemaker
		if [ "$format" = rpm ]; then
			install_into holdfast-commands install-commands DAEMONDIR=/usr/libexec/pacemaker
			# rpm installs first, and then has Pacemaker's package stop and disable its unit. Through an alias that
			# would stop the running node, so the posttrans script creates the aliases.
			rm -r "$stage/holdfast-commands/usr/lib/systemd"
		fi
		for name in holdfast holdfast-commands holdfast-remote; do
			normalize "$stage/$name"
			sed "s|@STAGE@|$stage/$name|" conf/packages/$name.yaml >"$stage/$name.yaml"
			$nfpm package --config "$stage/$name.yaml" --packager "$format" --target "$dist/"
		done
	done
done

cd "$dist"
normalize holdfast*
case $formats in *deb*)
	apt-ftparchive packages . >Packages
	apt-ftparchive -o APT::FTPArchive::Release::Origin=Holdfast \
		-o APT::FTPArchive::Release::Date="$(date --rfc-email --date="@$SOURCE_DATE_EPOCH")" release . >"$stage/Release"
	mv "$stage/Release" Release
	;;
esac
case $formats in *rpm*)
	createrepo_c --quiet --no-database --revision "$SOURCE_DATE_EPOCH" --set-timestamp-to-revision .
	;;
esac
sha256sum holdfast* >SHA256SUMS
