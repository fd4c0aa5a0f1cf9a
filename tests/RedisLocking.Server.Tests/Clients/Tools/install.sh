#!/usr/bin/env bash
# Makes the folder with the generators of the client tests, once for each version of the files beside this script, and prints its path on the last
# line: openapi-typescript and what its client needs (from npm), and Kiota (from NuGet).
#
# It is kept below ${XDG_CACHE_HOME:-~/.cache}/redislocking-client-tools. Needs the .NET SDK, node and npm.
# With --check, the exit code only says whether the folder is there.
set -euo pipefail
cd "$(dirname "$0")"

kiota_version=1.38.0

sources=(install.sh .npmrc package.json package-lock.json tsconfig.json)
cache=${XDG_CACHE_HOME:-${HOME:?names the folder that downloads are kept in}/.cache}/redislocking-client-tools
tools=$cache/$(cat "${sources[@]}" | sha256sum | cut -c 1-16)

if [ "${1:-}" = --check ]; then
  [ -d "$tools" ]
  exit
fi

if ! command -v node >/dev/null || ! command -v npm >/dev/null; then
  echo "The tests of generated clients need node (26 or later) and npm. To install them, run: tests/run.sh install Server.Tests" >&2
  exit 1
fi

if [ ! -d "$tools" ]; then
  mkdir -p "$cache"
  made=$(mktemp -d "$cache/making.XXXXXX")
  trap 'rm -rf "$made"' EXIT
  cp "${sources[@]}" "$made"
  (
    cd "$made"
    npm ci --no-audit --no-fund --loglevel=error >&2
    # Kiota targets an older .NET version, whose runtime might not be installed.
    dotnet tool install Microsoft.OpenApi.Kiota --version "$kiota_version" --allow-roll-forward --tool-path kiota >&2
  )
  # Whole or not at all: another run may be making the same folder.
  mv -T "$made" "$tools" 2>/dev/null || [ -d "$tools" ]
fi
echo "$tools"
