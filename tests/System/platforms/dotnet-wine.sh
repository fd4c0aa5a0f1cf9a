#!/usr/bin/env bash
# Runs an assembly on the Windows build of .NET, under Wine.
set -euo pipefail
# shellcheck source=tests/System/platforms/runtimes.sh
. "$(dirname "$0")/runtimes.sh"

configure_wine
export DOTNET_ROOT="Z:${windows_root//\//\\}"
export WINEPATH=$DOTNET_ROOT
export DOTNET_SYSTEM_GLOBALIZATION_APPLOCALICU=$icu_version

# If an exception passes through native frames, Wine 8 can terminate the thread. The process then hangs.
timeout --verbose --foreground 15m wine64 "$windows_root/dotnet.exe" "$@" </dev/null 2>&1 | cat
