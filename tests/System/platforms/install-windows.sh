#!/usr/bin/env bash
# Installs the Windows build of .NET, and creates a Wine prefix. With --check, it only reports whether both exist.
set -euo pipefail
# shellcheck source=tests/System/platforms/runtimes.sh
. "$(dirname "$0")/runtimes.sh"

if [ -e "$wine_folder/installed" ]; then exit 0; fi
if [ "${1:-}" = --check ]; then exit 1; fi

# The SDK package contains dotnet.exe, which starts any version of the frameworks. Those come from NuGet.
micromamba create --yes --quiet --prefix "$wine_folder/runtime" --override-channels --channel conda-forge --platform win-64 dotnet-sdk=10.0.100
install_frameworks "$windows_root" "$windows_version" win-x64
mkdir -p "$windows_root/host/fxr/$windows_version"
mv "$windows_root/shared/Microsoft.NETCore.App/$windows_version/hostfxr.dll" "$windows_root/host/fxr/$windows_version"

# Wine 8 crashes if an exception passes through the native code that invokes a method by reflection. This switch selects managed code instead.
echo '{ "runtimeOptions": { "configProperties": { "Switch.System.Reflection.ForceEmitInvoke": true } } }' \
  >"$windows_root/shared/Microsoft.NETCore.App/$windows_version/Microsoft.NETCore.App.runtimeconfig.json"

# Windows includes ICU, but Wine doesn't. .NET needs it for IANA time zone names.
download_packages "$icu_version" Microsoft.ICU.ICU4C.Runtime.win-x64
cp "$packages"/microsoft.icu.icu4c.runtime.win-x64/*/runtimes/win-x64/native/*.dll "$windows_root"

# Without mscoree, the setup doesn't download Mono. .NET needs the built-in mscoree afterward.
configure_wine
WINEDLLOVERRIDES="$WINEDLLOVERRIDES;mscoree=" wine64 wineboot --init </dev/null
wine64 winecfg -v win10 </dev/null
wineserver --wait
touch "$wine_folder/installed"
