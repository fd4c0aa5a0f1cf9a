# shellcheck shell=bash
# tests/run.sh kubernetes [STAGE]... [--no-build] [--only TEXT]
#
# Runs the Helm chart tests that the system tier doesn't include:
#
# STAGE scripts       shellcheck on the chart's scripts
#       cluster       installs and upgrades on a real API server with its controllers. There is no kubelet, so no pod runs
#       replication   runs the replicated Redis as processes, from the rendered scripts and settings, with the service in front of it
#
# The default is all three. --only runs the cluster checks whose names contain the text.
# Everything listens on loopback addresses.

. tests/System/kubernetes/cluster.sh
. tests/System/kubernetes/checks.sh
. tests/System/kubernetes/installs.sh
. tests/System/kubernetes/upgrades.sh
. tests/System/kubernetes/rollbacks.sh
. tests/System/kubernetes/replication.sh

check_scripts() {
  check "The chart's scripts pass shellcheck" \
    shellcheck --external-sources --source-path=SCRIPTDIR "$chart"/files/replication/*.sh "$chart"/files/{check-password,refuse-replica-data}.sh
  report scripts
}

check_cluster() {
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
  if $builds; then build_projects Chart.Tests; fi
  run_tests replication Chart.Tests net11.0 -trait Category=Kubernetes -maxThreads 5
}

parts=() builds=true only=''
while [ $# -gt 0 ]; do
  case $1 in
    scripts | cluster | replication) parts+=("$1") ;;
    --no-build) builds=false ;;
    --only) only=${2:-} && shift ;;
    *) usage "'$1' is not a stage or an option." ;;
  esac
  shift
done
[ ${#parts[@]} -gt 0 ] || parts=(scripts cluster replication)

require "${parts[@]}"
for tool in kubernetes-server kubernetes-client kubernetes-helm etcd; do PATH=$(conda_bin $tool):$PATH; done

trap stop_cluster EXIT
trap 'exit 130' INT TERM
for part in "${parts[@]}"; do
  case $part in
    scripts) check_scripts ;;
    cluster) check_cluster ;;
    replication) check_processes ;;
  esac
done
