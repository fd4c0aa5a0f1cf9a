#!/usr/bin/env bash
# Usage: eng/set-version.sh MAJOR.MINOR.PATCH
#
# Sets the version of the NuGet packages, the image, the chart and both clients, and in the commands that install them. Requires GNU sed.
set -euo pipefail
cd "$(dirname "$0")/.."

number='(0|[1-9][0-9]*)'
if [ $# -ne 1 ] || ! [[ $1 =~ ^v?$number\.$number\.$number$ ]]; then
  echo "Specify one version in the form MAJOR.MINOR.PATCH, as in: eng/set-version.sh 1.2.0" >&2
  exit 64
fi

version=${1#v}

# replace_version SED_ADDRESS FILE...
replace_version() {
  sed -i -E "$1 s/[0-9]+\.[0-9]+\.[0-9]+/$version/g" "${@:2}"
}

replace_version '/<VersionPrefix>/' Directory.Build.props
replace_version '/^ARG VERSION=/' src/RedisLocking.Server/Dockerfile
replace_version '/^(version|appVersion):/' charts/redis-locking/Chart.yaml
replace_version '/redis-locking-server:/' charts/redis-locking/README.md
replace_version '/^version = /' src/python/pyproject.toml
replace_version '/"name": "redislocking"/,/"version"/' src/typescript/package.json src/typescript/package-lock.json
replace_version '/^dotnet add .*package RedisLocking/' README.md docs/getting-started.md
echo "The version is now $version."
