# shellcheck shell=bash
# tests/run.sh efcore [specification | generated] [OPTION]...
#
# Compares contexts that have AddFence with plain EF Core, on SQLite. A difference fails the run, unless the program lists it with a reason.
#
#   specification   a sample of each of EF Core's specification suites. Each test runs without a lock, under one lock, and with a new lock
#                   for each query and save
#   generated       generated programs on the models of those suites. Each loads entities before its lock, and most have a concurrent writer
#
# The default is both.
#
#   --suite NAME,...   runs only these suites
#   --case PATTERN     runs only the cases whose name matches this regular expression
#   --all              runs every specification test instead of a sample, which takes much longer
#   --seed NUMBER      selects another sample, and generates other programs. The default is 1
#   --verbose          also prints the accepted and the unusable cases, and the stack traces of failures
#   --no-build         uses the previous build

builds=true
arguments=()
for argument in "$@"; do
  if [ "$argument" = --no-build ]; then builds=false; else arguments+=("$argument"); fi
done
require efcore

# The solution doesn't build this project.
if $builds; then build_projects EfCoreSuites; fi
program=$(project_folder EfCoreSuites)/bin/Release/net11.0/RedisLocking.EfCoreSuites.dll

# Each case rewrites its database, so the files are in memory if possible.
temporary_folder=${TMPDIR:-/tmp}
if [ -w /dev/shm ]; then temporary_folder=/dev/shm; fi

log=${results:?}/efcore.log
printf '\n== EF Core suites\n'
TMPDIR=$temporary_folder run_with_time_limit "${TEST_RUNNER_SECONDS:-0}" dotnet "$program" "${arguments[@]}" 2>&1 </dev/null | tee "$log"
status=$?
[ $status -ne "${bad_usage:?}" ] || exit $status

read -r passed failed < <(sed -nE 's/^Cases: ([0-9]+) passed, ([0-9]+) failed$/\1 \2/p' "$log")
judge efcore $status $((passed + failed)) "${passed:-0}" "${failed:-0}" "$log" "$(grep '^FAILED  ' "$log")"
