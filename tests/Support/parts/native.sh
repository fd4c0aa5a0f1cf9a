# shellcheck shell=bash
# tests/run.sh native [all] [--no-build] [-- OPTION...]
#
# Builds redislock as a native executable, and runs the tool's tests against it.
#
# Without "all", it runs the test classes that cover code that trimming could remove: signals, tables, JSON, scripts, HTTP and time zones.
# --no-build skips building the tests, but still builds the executable. Options after "--" are passed to xunit.

classes=() builds=true
for class in Run Signal Crash CronOverRedis Terminal Inspection Completion DoctorCommand Service; do classes+=(-class "*.${class}Tests"); done
# shellcheck disable=SC2034 # run_tests reads the options.
while [ $# -gt 0 ]; do
  case $1 in
    all) classes=(-class '*') ;;
    --no-build) builds=false ;;
    --) options=("${@:2}") && break ;;
    *) usage "'$1' is not an option." ;;
  esac
  shift
done

require native
if $builds; then build_projects Cli.Tests; fi
measure "the build of the native executable" run_with_time_limit 0 eng/build-redislock.sh || stop "The build of the native executable failed."
check_program "native license notices" artifacts/redislock-build/published grep '^Microsoft.NETCore.App.Runtime' THIRD-PARTY-NOTICES.txt
REDISLOCK_UNDER_TEST=$PWD/artifacts/redislock/redislock run_tests "native executable" Cli.Tests net11.0 "${classes[@]}"
