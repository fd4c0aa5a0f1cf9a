# shellcheck shell=bash
# tests/run.sh simulate [--first S] [--seeds N] [--lines L]   runs N seeds, starting at S. A failure prints its seed and the last L lines of its trace.
# tests/run.sh simulate bugs                                  applies each patch in RedisLocking.Simulation.Tests/Bugs to a copy of the source,
#                                                             and checks that the test suite's seeds detect the bug
#
# Runs the engine simulation with a custom range of seeds. The default is a million seeds, starting at 1, and 40 lines.

require simulate
set -e

project=tests/RedisLocking.Simulation.Tests

build() {
  local log
  log=$(dotnet build $project --configuration Release --nologo --verbosity quiet -p:RunAnalyzers=false) || { echo "$log" >&2; exit 1; }
}

simulate() {
  dotnet $project/bin/Release/net11.0/RedisLocking.Simulation.Tests.dll play "$@"
}

find_bugs() {
  local bug missed=0
  copy=$(mktemp -d)
  trap 'rm -rf "$copy"' EXIT
  git ls-files -z --cached --others --exclude-standard | tar --null --files-from=- --ignore-failed-read -c | tar -x -C "$copy"
  cd "$copy"
  for bug in "$project"/Bugs/*.patch; do
    git apply "$bug"
    build
    printf '%s: ' "$(basename "$bug" .patch)"
    { simulate 1 10000 0 || true; } | grep -oE 'Seed [0-9]+ violates.*' || { echo "NOT FOUND"; missed=1; }
    git apply --reverse "$bug"
  done
  return $missed
}

if [[ $* == bugs ]]; then
  find_bugs
  exit
fi

first=1 seeds=1000000 lines=40
while (($#)); do
  [[ ${2:-} =~ ^[1-9][0-9]{0,8}$ ]] || usage "'$1' requires an integer from 1 to 999999999."
  case $1 in
    --first) first=$2 ;;
    --seeds) seeds=$2 ;;
    --lines) lines=$2 ;;
    *) usage "'$1' is not an option." ;;
  esac
  shift 2
done
build
simulate "$first" "$seeds" "$lines"
