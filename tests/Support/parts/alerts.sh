# shellcheck shell=bash
# tests/run.sh alerts [--no-build]
#
# Triggers each alert of the Helm chart in Prometheus, and checks that none fires on an idle installation.
#
# Prometheus scrapes running service instances that use Redis, and evaluates the chart's rules with shortened durations
# (Prometheus.SecondsPerMinute in tests/System/RedisLocking.Chart.Tests/Monitoring).

case $* in
  '' | --no-build) ;;
  *) usage "'$*' is not an option." ;;
esac

require alerts
[ $# -gt 0 ] || build_projects Chart.Tests
PATH=$(conda_bin prometheus):$PATH run_tests alerts Chart.Tests net11.0 -trait Category=Alerts
