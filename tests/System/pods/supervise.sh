#!/usr/bin/env bash
# supervise.sh NODE OWNER COMMAND...
#
# Runs the command with a new node, and removes the node when the command or the process OWNER has ended, or on SIGTERM.
set -u

scripts=$(dirname "$0")/$1 owner=$2
state=$(mktemp --directory --tmpdir redis-locking-pods-XXXXXX) || exit 1

remove_node() {
  local status=$?
  trap '' TERM
  # The process is named too, because it may not have made its group yet.
  { kill -KILL -- "$run" "-$run"; wait "$run"; } 2>/dev/null
  bash "$scripts/remove.sh" "$state" || { echo "The node in $state could not be removed." >&2 && exit 1; }
  rm -rf --one-file-system "$state"
  exit $status
}

setsid bash "$scripts/start.sh" "$state" "${@:3}" &
run=$!
trap remove_node EXIT
trap 'exit 130' TERM
while kill -0 $run 2>/dev/null; do
  kill -0 "$owner" 2>/dev/null || exit 130
  sleep 0.5
done
wait $run
