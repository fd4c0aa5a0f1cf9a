#!/usr/bin/env bash
# Runs an assembly on an installation that has only .NET 11. Its child processes use the same installation.
set -euo pipefail
# shellcheck source=tests/System/platforms/runtimes.sh
. "$(dirname "$0")/runtimes.sh"

DOTNET_ROOT=$net11_root PATH=$net11_root:$PATH exec dotnet "$@"
