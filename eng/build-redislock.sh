#!/usr/bin/env bash
# eng/build-redislock.sh [FOLDER]    compiles redislock into one file that needs no .NET: FOLDER/redislock (default: artifacts/redislock)
#
# The file is for the system and the processor of this machine. Needs the .NET SDK, and gcc or clang with binutils.
set -euo pipefail
[ $# -le 1 ] && [[ ${1:-} != -* ]] || { echo "Usage: eng/build-redislock.sh [FOLDER]" >&2; exit 64; }
command -v clang >/dev/null || command -v gcc >/dev/null || { echo "The file is linked with gcc or clang, and neither was found. Install one of them." >&2; exit 69; }

root=$(cd "$(dirname "$0")/.." && pwd)
folder=${1:-$root/artifacts/redislock}
work=$root/artifacts/redislock-build

# The build has a folder of its own, because its settings differ from those of the .NET tool.
dotnet publish "$root/src/RedisLocking.Cli" --configuration Release --artifacts-path "$work" --output "$work/published" \
  --nologo --verbosity quiet -p:Native=true -p:RunAnalyzers=false
mkdir -p -- "$folder"
install -m 755 -- "$work/published/redislock" "$folder/redislock"
echo "$folder/redislock"
