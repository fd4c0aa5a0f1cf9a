#!/usr/bin/env bash
# Makes the folder that the chart's tests work with, once for each version of what stands beside this script, and prints its
# path on the last line: Helm, the schemas of Kubernetes' objects, and what compares the two.
#
# It is kept below ${XDG_CACHE_HOME:-~/.cache}/redislocking-chart-tools. Needs node, npm, curl, busybox and micromamba.
# With --check, the exit code only says whether the folder is there.
set -euo pipefail
cd "$(dirname "$0")"

# shellcheck source=tests/Support/parts/needs.sh
. ../../../Support/parts/needs.sh
read -r _ _ helm_package < <(conda_source kubernetes-helm)

sources=(install.sh .npmrc package.json package-lock.json tsconfig.json kinds.ts validate.mjs)
cache=${XDG_CACHE_HOME:-${HOME:?names the folder that downloads are kept in}/.cache}/redislocking-chart-tools
tools=$cache/$(cat "${sources[@]}" - <<<"$helm_package" | sha256sum | cut -c 1-16)

require_programs() {
  local program missing=()
  for program in node npm curl busybox; do
    command -v $program >/dev/null || missing+=("$program")
  done
  [ ${#missing[@]} -gt 0 ] || return 0
  echo "The chart's tests need these programs: ${missing[*]}. To install them, run: tests/run.sh install Chart.Tests" >&2
  return 1
}

# Helm is a single executable, so the rest of its environment isn't needed.
install_helm() {
  micromamba create --yes --quiet --prefix "$PWD/conda" --override-channels --channel conda-forge "$helm_package" >&2
  cp conda/bin/helm .
  rm -r conda
}

if [ "${1:-}" = --check ]; then
  [ -d "$tools" ]
  exit
fi

require_programs
if [ ! -d "$tools" ]; then
  has_program micromamba || { echo "Install micromamba, which the chart's tests use to install Helm." >&2; exit 1; }
  mkdir -p "$cache"
  made=$(mktemp -d "$cache/making.XXXXXX")
  trap 'rm -rf "$made"' EXIT
  cp "${sources[@]}" "$made"
  (
    cd "$made"
    npm ci --no-audit --no-fund --loglevel=error >&2
    install_helm
    node_modules/.bin/ts-json-schema-generator --path kinds.ts --tsconfig tsconfig.json --type Kinds --no-type-check --out kinds.schema.json
  )
  # Whole or not at all: another run may be making the same folder.
  mv -T "$made" "$tools" 2>/dev/null || [ -d "$tools" ]
fi
echo "$tools"
