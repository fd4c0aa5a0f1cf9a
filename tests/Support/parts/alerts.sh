# shellcheck shell=bash
# tests/run.sh alerts [--no-build]
#
# Lets each alert of the Helm chart fire in a real Prometheus, and checks that none fires on an idle installation.
#
# Prometheus scrapes real servers on a real Redis, with the rules that the chart renders. Only their durations are shorter
# (Prometheus.SecondsPerMinute in tests/System/RedisLocking.Chart.Tests/Monitoring).

case $* in
  '' | --no-build) ;;
  *) usage "'$*' is no option." ;;
esac

require alerts
[ $# -gt 0 ] || build_projects Chart.Tests
PATH=$(conda_bin prometheus):$PATH run_tests alerts Chart.Tests net10.0 -trait Category=Alerts
