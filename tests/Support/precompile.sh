#!/usr/bin/env bash
# For Precompile.targets: compiles one assembly to ReadyToRun. Projects that are built at the same time ask for the same output.
#
# Usage: tests/Support/precompile.sh CROSSGEN REFERENCES ASSEMBLY OUTPUT
set -euo pipefail
crossgen=$1 references=$2 assembly=$3 output=$4

mkdir -p "$(dirname "$output")"
exec 9>"$output.lock"
# Without flock, both projects compile the assembly, and the first result stays.
if command -v flock >/dev/null; then flock 9; fi
[ -e "$output" ] && exit 0

draft=$(mktemp -d "$output.XXXXXX")
trap 'rm -rf "$draft"' EXIT
"$crossgen" "$assembly" "@$references" --optimize --out "$draft/${output##*/}" >/dev/null
mv -n "$draft/${output##*/}" "$output" || [ -e "$output" ]
