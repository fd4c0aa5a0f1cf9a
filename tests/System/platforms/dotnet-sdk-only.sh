#!/usr/bin/env bash
# Runs dotnet in a sandbox that contains only the SDK, /bin/sh, the system libraries, the restored packages and the current folder.
# RESULTS_FOLDER specifies an additional writable folder.
#
# A restricted PATH isn't enough, because the tests also search the default locations of redis-server and of the Docker socket.
set -euo pipefail

sdk=$(dirname "$(realpath "$(type -P dotnet)")")
packages=$(dotnet nuget locals global-packages --list --force-english-output | sed -n 's/.*global-packages: //p')

mounts=(--proc /proc --dev /dev --tmpfs /tmp --dir "$HOME")
for path in /bin/sh /etc /sys {,/usr}/{lib64,lib/*-linux-gnu,lib/ld-*} /usr/lib/{ssl,os-release} /usr/share/{ca-certificates,zoneinfo} "$sdk" "$packages"; do
  mounts+=(--ro-bind-try "$path" "$path")
done
for path in "$PWD" "${RESULTS_FOLDER:-$PWD}"; do
  mounts+=(--bind "$path" "$path")
done

# "tests/run.sh install" puts the programs from conda-forge there.
mounts+=(--tmpfs "$PWD/artifacts")

exec env --ignore-environment PATH="$sdk" HOME="$HOME" LANG=C.UTF-8 DOTNET_ROOT="$sdk" NUGET_PACKAGES="$packages" \
  DOTNET_NOLOGO=1 DOTNET_CLI_TELEMETRY_OPTOUT=1 DOTNET_CLI_WORKLOAD_UPDATE_NOTIFY_DISABLE=true DOTNET_SKIP_WORKLOAD_INTEGRITY_CHECK=true \
  "$(type -P bwrap)" "${mounts[@]}" --unshare-net --unshare-pid --die-with-parent dotnet "$@"
