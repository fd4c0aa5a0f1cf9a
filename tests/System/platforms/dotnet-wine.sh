#!/usr/bin/env bash
# Runs an assembly on the Windows build of .NET, under Wine.
set -euo pipefail
# shellcheck source=tests/System/platforms/runtimes.sh
. "$(dirname "$0")/runtimes.sh"

configure_wine
export DOTNET_ROOT="Z:${windows_root//\//\\}"
export WINEPATH=$DOTNET_ROOT
export DOTNET_SYSTEM_GLOBALIZATION_APPLOCALICU=$icu_version

# Wine 8 can lose a thread that the runtime suspends. A 512 MB allocation budget (in hexadecimal) and retained call counters make suspensions rare.
export DOTNET_GCgen0size=20000000 DOTNET_TC_DeleteCallCountingStubsAfter=0

# After a fatal error, a process can hang under Wine instead of exiting.
timeout --verbose --foreground 15m wine64 "$windows_root/dotnet.exe" "$@" </dev/null 2>&1 | cat
