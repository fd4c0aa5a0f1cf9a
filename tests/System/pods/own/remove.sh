#!/usr/bin/env bash
# remove.sh STATE
#
# Removes the cgroups of a node whose first process was killed. The kernel refuses that until their last process has ended.
set -euo pipefail

[ -e "$1/cgroups" ] || exit 0
while read -r cgroup; do
  until [ ! -d "$cgroup" ] || find "$cgroup" -depth -type d -delete 2>/dev/null; do
    [ $SECONDS -lt 60 ] || exit 1
    sleep 0.2
  done
done <"$1/cgroups"
