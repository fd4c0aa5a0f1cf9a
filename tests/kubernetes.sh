#!/usr/bin/env bash
# Tests the chart where tests/run.sh cannot:
#
#   tests/kubernetes.sh [PART]... [--no-build] [--only TEXT]
#
# PART  scripts       shellcheck on the chart's scripts and on these
#       cluster       installs and upgrades on a real API server with its controllers. There is no kubelet, so no pod runs
#       replication   runs the replicated Redis as processes, from the rendered scripts and settings, with the service in front of it
#
# The default is all three. --only runs the checks of the cluster whose names contain the text.
#
# micromamba installs Kubernetes, etcd and Helm from conda-forge into artifacts/servers. Also needed: openssl,
# python3, shellcheck and redis-server. Everything listens on loopback addresses. The output ends with "N passed, N failed".
set -uo pipefail
cd "$(dirname "$0")/.." || exit 1
. tests/runs.sh
. tests/kubernetes/cluster.sh
. tests/kubernetes/checks.sh
. tests/kubernetes/installs.sh
. tests/kubernetes/upgrades.sh
. tests/kubernetes/rollbacks.sh
. tests/kubernetes/replication.sh

usage() {
  printf '%s\n' "$1" "Usage: tests/kubernetes.sh [scripts|cluster|replication]... [--no-build] [--only TEXT]" >&2
  exit 64
}

require() {
  command -v "$1" >/dev/null && return
  [ "$(id -u)" -eq 0 ] && command -v apt-get >/dev/null && apt-get update -qq && DEBIAN_FRONTEND=noninteractive apt-get install -y -qq "$1" && return
  stop "$1 was not found. Install it, on Debian and Ubuntu with 'sudo apt-get install $1'."
}

# The versions are fixed, because the checks read what these programs say.
install_tools() {
  local package
  for package in kubernetes-server=1.34.3:kube-apiserver kubernetes-client=1.34.3:kubectl kubernetes-helm=4.2.0:helm etcd=3.4.16:etcd; do
    install_conda "$PWD/artifacts/servers/${package%%=*}" "${package%:*}" "${package#*:}" "link its installation as artifacts/servers/${package%%=*}"
    PATH=$PWD/artifacts/servers/${package%%=*}/bin:$PATH
  done
}

check_scripts() {
  require shellcheck
  check "The scripts of the chart pass shellcheck" shellcheck --external-sources --source-path=SCRIPTDIR "$chart"/files/replication/*.sh "$chart/files/refuse-replica-data.sh"
  check "The scripts of these tests pass shellcheck" shellcheck --external-sources tests/kubernetes.sh tests/kubernetes/*.sh
  report scripts
}

check_cluster() {
  require openssl
  require python3
  start_cluster
  unpack_releases
  check_installs
  check_upgrades
  check_rollbacks
  check_replication
  report cluster
  stop_cluster
}

check_processes() {
  require redis-server
  if $builds; then build_projects Chart.Tests; fi
  CHART_TESTS_HELM=$(command -v helm) run_tests replication Chart.Tests net10.0 -trait Category=Kubernetes -maxThreads 5
}

parts=() options=() builds=true only=''
while [ $# -gt 0 ]; do
  case $1 in
    scripts | cluster | replication) parts+=("$1") ;;
    --no-build) builds=false ;;
    --only) only=${2:-} && shift ;;
    *) usage "'$1' is no part and no option." ;;
  esac
  shift
done
[ ${#parts[@]} -gt 0 ] || parts=(scripts cluster replication)

trap 'stop_cluster; rm -rf "$results"' EXIT
trap 'exit 130' INT TERM
install_tools
for part in "${parts[@]}"; do
  case $part in
    scripts) check_scripts ;;
    cluster) check_cluster ;;
    replication) check_processes ;;
  esac
done
summarize
