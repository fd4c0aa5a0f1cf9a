#!/usr/bin/env bash
# Lets each alert of the Helm chart fire in a real Prometheus, and checks that none fires on an idle installation:
#
#   tests/alerts.sh [--no-build]
#
# Prometheus scrapes real servers on a real Redis, with the rules that the chart renders. Only their durations are shorter
# (Prometheus.SecondsPerMinute in tests/RedisLocking.Chart.Tests/Monitoring). micromamba installs Prometheus from conda-forge into
# artifacts/servers. It also needs redis-server.
#
# The output ends with "N passed, N failed".
set -uo pipefail
cd "$(dirname "$0")/.." || exit 1
. tests/runs.sh

case $* in
  '' | --no-build) ;;
  *) printf '%s\n' "'$*' is not an option." "Usage: tests/alerts.sh [--no-build]" >&2 && exit 64 ;;
esac

options=()
folder=$PWD/artifacts/servers/prometheus
install_conda "$folder" prometheus=2 prometheus "link the program prometheus into $folder/bin"
[ $# -gt 0 ] || build_projects Chart.Tests

PATH=$folder/bin:$PATH run_tests alerts Chart.Tests net10.0 -trait Category=Alerts
summarize
