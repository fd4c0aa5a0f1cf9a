#!/usr/bin/env bash
# Builds redislock as one native file, and runs the tests of the tool on that file:
#
#   tests/native.sh [all] [--no-build] [-- OPTION...]
#
# Without "all", it runs the classes that reach each part which the compiler could leave out: signals, tables, JSON, scripts, HTTP and time zones.
# --no-build skips the build of the tests, and never that of the file. The options after "--" go to xunit.
#
# The output ends with "N passed, N failed".
set -uo pipefail
. "$(dirname "$0")/signals.sh"
cd "$(dirname "$0")/.." || exit 1
. tests/runs.sh

classes=() options=() builds=true
for class in Run Signal Crash CronOverRedis Terminal Looking Completion DoctorCommand Service; do classes+=(-class "*.${class}Tests"); done
while [ $# -gt 0 ]; do
  case $1 in
    all) classes=(-class '*') ;;
    --no-build) builds=false ;;
    --) options=("${@:2}") && break ;;
    *) printf '%s\n' "'$1' is no option." "Usage: tests/native.sh [all] [--no-build] [-- OPTION...]" >&2 && exit 64 ;;
  esac
  shift
done

if $builds; then build_projects Cli.Tests; fi
eng/build-redislock.sh || stop "The build of the native file failed."
REDISLOCK_UNDER_TEST=$PWD/artifacts/redislock/redislock run_tests "native file" Cli.Tests net10.0 "${classes[@]}"
summarize
