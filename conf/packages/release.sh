#!/bin/sh
# release.sh - build the packages and archives of this commit. The same commit, tags and version of Go give the same
# bytes. At the tag vVERSION they get that version, and elsewhere one that sorts before it.
set -eu
cd "$(dirname "$0")/../.."
changes=$(git status --porcelain)
if [ "$changes" ]; then
	printf 'cannot build a release with uncommitted changes:\n%s\n' "$changes" >&2
	exit 1
fi
version=$(bin/hcs --version | cut -d ' ' -f 3)
tags=$(git tag --points-at HEAD --list 'v[0-9]*')
if [ "$tags" ] && [ "$tags" != "v$version" ]; then
	echo "invalid tag $tags: the programs have version $version (internal/version), so use v$version" >&2
	exit 1
fi
BIN= FORMATS=${FORMATS:-deb rpm tar} exec conf/packages/build.sh "${tags#v}"
