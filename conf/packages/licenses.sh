#!/bin/sh
# licenses.sh - print the licence texts and notices of Go and of every module that is linked into the programs.
set -eu
cd "$(dirname "$0")/../.."
export LC_ALL=C CGO_ENABLED=0
go=${GO:-go}

print_licenses() { # title, directory
	printf '\n======== %s\n' "$1"
	found=
	for file in "$2"/[Ll][Ii][Cc][Ee][Nn][CcSs][Ee]* "$2"/COPYING* "$2"/NOTICE* "$2"/PATENTS*; do
		[ -f "$file" ] || continue
		printf '\n-------- %s\n' "${file##*/}"
		cat "$file"
		found=yes
	done
	[ "$found" ] || { echo "cannot find the licence of $1 in $2" >&2; exit 1; }
}

format='{{with .Module}}{{if not .Main}}{{.Path}}@{{.Version}} {{.Dir}}{{end}}{{end}}'
modules=$(GOARCH=amd64 "$go" list -deps -f "$format" ./cmd/... && GOARCH=arm64 "$go" list -deps -f "$format" ./cmd/...)

echo "Holdfast's programs contain this software, unmodified. The source of a module: go mod download MODULE@VERSION"
goroot=$("$go" env GOROOT)
[ -e "$goroot/LICENSE" ] || goroot=$goroot/src/cmd/vendor/golang.org/x/sys # distributions move it; this is the same text
print_licenses "Go's standard library" "$goroot"
echo "$modules" | sort -u | while read -r module dir; do
	[ -z "$module" ] || print_licenses "$module" "$dir"
done
