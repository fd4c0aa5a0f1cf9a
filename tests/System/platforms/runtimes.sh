# shellcheck shell=bash
# shellcheck disable=SC2034 # The scripts that source this file read the variables.
# The locations and settings of the Windows runtime, and the code that downloads it.

# A Wine prefix links to the root of the file system, so it must be outside the repository, which tools and tests search.
cache=${XDG_CACHE_HOME:-$HOME/.cache}/redis-locking

wine_folder=$cache/wine
windows_root=$wine_folder/runtime/dotnet
windows_version=11.0.1
icu_version=72.1.0.3

# Selects a dedicated Wine prefix. The overrides disable the download of Gecko, menu entries and the crash dialog.
configure_wine() {
  export WINEPREFIX=$wine_folder/prefix WINEDEBUG=${WINEDEBUG:--all} WINEDLLOVERRIDES='mshtml=;winemenubuilder.exe=;winedbg.exe=' LC_ALL=C.UTF-8
  # Debian installs wine64 outside the PATH.
  PATH=$PATH:/usr/lib/wine
}

packages=''

# Downloads NuGet packages, and sets $packages to a folder that contains them until the script exits: download_packages VERSION PACKAGE...
download_packages() {
  packages=${packages:-$(mktemp -d)}
  trap 'rm -rf "$packages"' EXIT
  cat >"$packages/Download.csproj" <<XML
<Project Sdk="Microsoft.NET.Sdk">
  <PropertyGroup>
    <TargetFramework>net11.0</TargetFramework>
  </PropertyGroup>
  <ItemGroup>
    <PackageDownload Include="$(printf '%s;' "${@:2}")" Version="[$1]" />
  </ItemGroup>
</Project>
XML
  dotnet restore "$packages" --packages "$packages" --verbosity quiet
}

# Adds .NET and ASP.NET Core to an installation, from their runtime packs: install_frameworks ROOT VERSION RUNTIME_IDENTIFIER
install_frameworks() {
  local core=$1/shared/Microsoft.NETCore.App/$2 web=$1/shared/Microsoft.AspNetCore.App/$2
  download_packages "$2" Microsoft.{NETCore,AspNetCore}.App.Runtime."$3"
  mkdir -p "$core" "$web"
  cp "$packages"/microsoft.netcore.app.runtime.*/*/runtimes/*/{native,lib/*}/* "$core"
  cp "$packages"/microsoft.aspnetcore.app.runtime.*/*/runtimes/*/lib/*/* "$web"
}
