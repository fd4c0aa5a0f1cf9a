#!/usr/bin/env bash
# Installs the ESLint version that the TypeScript client pins into artifacts/tools/eslint. The client's node_modules folder isn't used, because
# "tests/run.sh clients" recreates it.
#
# With --check, the script installs nothing, and its exit code indicates whether the installation is current.
set -euo pipefail
cd "$(dirname "$0")/../../.."

client=src/typescript
tools=artifacts/tools/eslint
# This copy is written last, so an interrupted installation isn't considered current.
installed_lock=$tools/node_modules/installed-lock.json

if [ "${1:-}" = --check ]; then
  cmp --silent $client/package-lock.json $installed_lock
  exit
fi

mkdir -p $tools
cp $client/package.json $client/package-lock.json $tools
(cd $tools && npm ci --include=dev --ignore-scripts --no-audit --no-fund --loglevel=error)
cp $client/package-lock.json $installed_lock
