#!/usr/bin/env bash
# run.sh RESULTS NODE PART...
#
# Runs the parts of "tests/run.sh pods" on the node that has been started for them.
set -uo pipefail

results=$1 command_name=pods
. tests/Support/parts/commands.sh
. tests/Support/parts/results.sh
. tests/Support/parts/tiers.sh
. tests/System/kubernetes/checks.sh
# shellcheck source=tests/System/pods/own/images.sh
. "tests/System/pods/$2/images.sh"
. tests/System/pods/clients.sh
. tests/System/pods/chart.sh
. tests/System/pods/compose.sh
shift 2

# Each check goes on with the installation that the one before has left.
at_a_time=1

# Runs a check that the later ones need: prepare TITLE COMMAND...
prepare() {
  local earlier
  check "$@"
  earlier=$failed
  finish_oldest_check
  [ $failed -eq "$earlier" ] || { report pods && exit "$stopped"; }
}

prepare "The image of the clients is built" build_clients
if is_among chart "$@" || is_among upgrade "$@"; then prepare_cluster; fi
if is_among chart "$@"; then check_chart; fi
if is_among upgrade "$@"; then check_upgrade; fi
if is_among compose "$@"; then check_compose; fi
report pods
