#!/usr/bin/env bash
# eng/make-api-baseline.sh COMMIT    writes eng/PublicApi/<library>/baseline.nupkg for each library of a release
#
# 'dotnet pack' compares each library with its baseline. A baseline holds only the reference assembly, so it is small enough to commit.
# Needs the .NET SDK, zip, and a clone that has the commit.
set -euo pipefail
cd "$(dirname "$0")/.."
[ $# -eq 1 ] || { echo "Usage: eng/make-api-baseline.sh COMMIT" >&2; exit 64; }

commit=$(git rev-parse --verify "$1^{commit}")
baselines=$PWD/eng/PublicApi
release=$(mktemp -d)
trap 'rm -rf "$release"' EXIT
git archive "$commit" | tar -x -C "$release"
cd "$release"

mapfile -t projects < <(grep -LE '<IsPackable>false|<PackAsTool>true' src/*/*.csproj)
version=$(dotnet msbuild "${projects[0]}" -getProperty:VersionPrefix)
dotnet new sln --name Libraries --format slnx
dotnet sln Libraries.slnx add "${projects[@]}"
dotnet build Libraries.slnx --configuration Release --nologo --verbosity quiet -p:RunAnalyzers=false

for project in "${projects[@]}"; do
  name=$(basename "$project" .csproj)
  [ -d "$baselines/$name" ] || continue # It has no public types.
  mkdir -p "packages/$name/lib/net10.0"
  cp "src/$name/obj/Release/net10.0/ref/$name.dll" "packages/$name/lib/net10.0/"
  cat >"packages/$name/$name.nuspec" <<NUSPEC
<package>
  <metadata>
    <id>$name</id>
    <version>$version</version>
    <authors>The RedisLocking authors</authors>
    <description>The reference assembly of commit $commit.</description>
  </metadata>
</package>
NUSPEC
  # With a fixed time, the same assembly gives the same package.
  files=("$name.nuspec" "lib/net10.0/$name.dll")
  (cd "packages/$name" && touch -t 200001010000 "${files[@]}" && zip -9qX - "${files[@]}" >"$baselines/$name/baseline.nupkg")
done
