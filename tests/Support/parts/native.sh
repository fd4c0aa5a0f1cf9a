# shellcheck shell=bash
# tests/run.sh native [all] [--no-build] [-- OPTION...]
#
# Builds redislock as one native file, and runs the tests of the tool on that file.
#
# Without "all", it runs the classes that reach each part which the compiler could leave out: signals, tables, JSON, scripts, HTTP and time zones.
# --no-build skips the build of the tests, and never that of the file. The options after "--" go to xunit.

classes=() builds=true
for class in Run Signal Crash CronOverRedis Terminal Inspection Completion DoctorCommand Service; do classes+=(-class "*.${class}Tests"); done
# shellcheck disable=SC2034 # run_tests reads the options.
while [ $# -gt 0 ]; do
  case $1 in
    all) classes=(-class '*') ;;
    --no-build) builds=false ;;
    --) options=("${@:2}") && break ;;
    *) usage "'$1' is no option." ;;
  esac
  shift
done

require native
if $builds; then build_projects Cli.Tests; fi
eng/build-redislock.sh || stop "The build of the native file failed."
REDISLOCK_UNDER_TEST=$PWD/artifacts/redislock/redislock run_tests "native file" Cli.Tests net10.0 "${classes[@]}"
