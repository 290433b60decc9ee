#!/bin/sh
# apidiff.sh APIDIFF - check the compatibility promise for Go programs, with the apidiff program at that path.
#
# It compares every importable package outside tests/ with each baseline commit. It fails for an incompatible change,
# and for a new package that is not below an internal/ folder, because that would become part of the promise.
set -eu
apidiff=$(realpath "$1")
cd "$(dirname "$0")/.."
baselines="0de2ac97 9a184aae"
# Import paths of this earlier commit may come back as aliases.
first=a84c57c
module=$(go list -m)
export CGO_ENABLED=0 GOFLAGS="${GOFLAGS:-} -trimpath" # as for `make build`, whose build cache then serves

git cat-file -e "$first^{commit}" 2>/dev/null || {
	echo "cannot compare the Go API: commit $first is not in this clone; run git fetch --unshallow" >&2
	exit 1
}
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
trap 'exit 130' INT TERM HUP

"$apidiff" -m -w "$work/new" "$module"
compare() { # options of apidiff; prints one change a line, without those below tests/
	"$apidiff" -m "$@" "$old" "$work/new" >"$work/changes" 2>"$work/errors" || { cat "$work/errors" >&2; exit 1; }
	sed -e "s|$module/||g" -e '/^- \(\.\/\|package \)tests[\/.:]/d' "$work/changes"
}

for baseline in $baselines; do
	old=$PWD/.tools/api-$baseline
	if ! [ "$old" -nt "$apidiff" ]; then
		mkdir "$work/$baseline"
		git archive $baseline | tar -x -C "$work/$baseline"
		(cd "$work/$baseline" && "$apidiff" -m -w "$work/old" "$module")
		mv "$work/old" "$old"
	fi
	compare -incompatible >"$work/problems"
	compare >"$work/all"
	for package in $(sed -n 's/^- package \(.*\): added$/\1/p' "$work/all"); do
		[ "$(go list -f '{{.Name}}' "./$package")" != main ] || continue # a program cannot be imported
		git ls-tree --name-only "$first" "$package/" | grep -q '\.go$' ||
			echo "- package $package: added; move it below an internal/ folder" >>"$work/problems"
	done
	if [ -s "$work/problems" ]; then
		echo "The Go API breaks the promise of docs/compatibility.md, compared with commit $baseline:" >&2
		cat "$work/problems" >&2
		exit 1
	fi
	echo "apidiff: no incompatible change since $baseline"
done
