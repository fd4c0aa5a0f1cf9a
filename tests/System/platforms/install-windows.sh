#!/usr/bin/env bash
# Installs the Windows build of .NET from conda-forge, and creates a Wine prefix. With --check, it only reports whether both exist.
set -euo pipefail
# shellcheck source=tests/System/platforms/runtimes.sh
. "$(dirname "$0")/runtimes.sh"

if [ -e "$wine_folder/installed" ]; then exit 0; fi
if [ "${1:-}" = --check ]; then exit 1; fi

# The SDK package contains dotnet.exe.
micromamba create --yes --quiet --prefix "$wine_folder/runtime" --override-channels --channel conda-forge --platform win-64 \
  dotnet-sdk=10.0.100 dotnet-aspnetcore=10.0.0

# Windows includes ICU, but Wine doesn't. .NET needs it for IANA time zone names.
download_packages "$icu_version" Microsoft.ICU.ICU4C.Runtime.win-x64
cp "$packages"/microsoft.icu.icu4c.runtime.win-x64/*/runtimes/win-x64/native/*.dll "$windows_root"

# Without mscoree, the setup doesn't download Mono. .NET needs the built-in mscoree afterward.
configure_wine
WINEDLLOVERRIDES="$WINEDLLOVERRIDES;mscoree=" wine64 wineboot --init </dev/null
wine64 winecfg -v win10 </dev/null
wineserver --wait
touch "$wine_folder/installed"
