# shellcheck shell=bash
# tests/run.sh full [STAGE]...
#
# Runs what CI runs, and the suites that rarely depend on a change. The nightly workflow runs this command, and a release requires it.
#
# STAGE ci          "tests/run.sh ci"
#       least       all tests of the locks and of the versioned values on the oldest supported StackExchange.Redis
#       models      the models of the protocols
#       alerts      the alerts of the chart in Prometheus
#       kubernetes  the chart on an API server, and its replicated Redis
#       pods        the chart in pods
#       wine        the Windows build of .NET
#
# The default is all stages.

. tests/Support/parts/jobs.sh

for stage in "$@"; do
  is_among "$stage" "${full_stages[@]:?}" || usage "'$stage' is not a stage."
done
[ $# -gt 0 ] || set -- "${full_stages[@]}"
require "$@"

export REDIS_TEST_SOURCE=redis-server
unset REDIS_TEST_IMAGE
# shellcheck disable=SC2034 # results.sh reads it.
skips_fail=true

mapfile -t least_targets < <(all_targets | grep ':least$')
for stage in "$@"; do
  case $stage in
    least) arguments=(only "${least_targets[@]}") ;;
    kubernetes) arguments=(kubernetes cluster replication) ;;
    pods) arguments=(pods chart) ;;
    *) arguments=("$stage") ;;
  esac
  measure "full $stage" run_command "${arguments[@]}"
done
