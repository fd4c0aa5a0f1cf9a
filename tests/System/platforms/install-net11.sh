#!/usr/bin/env bash
# Assembles a .NET installation that has only version 11, from the runtime packs on NuGet. With --check, it only reports whether that exists.
set -euo pipefail
# shellcheck source=tests/System/platforms/runtimes.sh
. "$(dirname "$0")/runtimes.sh"

if [ -x "$net11_root/dotnet" ]; then exit 0; fi
if [ "${1:-}" = --check ]; then exit 1; fi

# shellcheck disable=SC2016 # MSBuild expands the property.
install_frameworks "$net11_root" "$net11_version" '$(NETCoreSdkPortableRuntimeIdentifier)'

resolver=$net11_root/host/fxr/$net11_version
mkdir -p "$resolver"
mv "$net11_root/shared/Microsoft.NETCore.App/$net11_version/libhostfxr.so" "$resolver"

# The dotnet executable of any version loads the runtime from its own folder. It's copied last, because it marks the installation as complete.
cp --dereference "$(command -v dotnet)" "$net11_root/dotnet"
