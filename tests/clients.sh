#!/usr/bin/env bash
# Checks the clients for Python and TypeScript:
#
#   tests/clients.sh [--no-build] [-- OPTION...]
#
# It runs their linters and type checkers, packs both, and installs the packed files outside the repository. Then the cases in tests/clients
# run against them and against "redislock run --server". The options after "--" go to pytest, as in: -- -k 'typescript and restart'
#
# Needs redis-server, node, npm and openssl. micromamba installs the oldest supported Python and its tools from conda-forge into artifacts/clients.
# The last line is "N passed, N failed".
set -uo pipefail
. "$(dirname "$0")/signals.sh"
cd "$(dirname "$0")/.." || exit 1
. tests/runs.sh

options=() builds=true
while [ $# -gt 0 ]; do
  case $1 in
    --no-build) builds=false ;;
    --) options=("${@:2}") && break ;;
    *) echo "'$1' is no option. Usage: tests/clients.sh [--no-build] [-- OPTION...]" >&2 && exit 64 ;;
  esac
  shift
done

root=$PWD
python_tools=$root/artifacts/clients/python/bin
node_tools=$root/src/typescript/node_modules/.bin
export CLIENTS_INSTALLATION=$results/installation
export PYTHONDONTWRITEBYTECODE=1 RUFF_NO_CACHE=true MYPY_CACHE_DIR=$results/mypy PIP_DISABLE_PIP_VERSION_CHECK=1
export npm_config_audit=false npm_config_fund=false npm_config_update_notifier=false npm_config_loglevel=error

# The tests start many .NET programs that live for seconds. These settings save the time for optimizing them.
export DOTNET_TieredPGO=0 DOTNET_EnableWriteXorExecute=0 DOTNET_EnableDiagnostics=0 DOTNET_gcServer=0 DOTNET_ThreadPool_UnfairSemaphoreSpinLimit=0

install_tools() {
  local program
  for program in redis-server node npm openssl; do
    command -v $program >/dev/null || stop "The tests need the program $program. Install it, and run this again."
  done
  install_conda "${python_tools%/bin}" "python=3.10 pip flit-core ruff=0.16.9 mypy=1.20 pytest pytest-xdist" pytest \
    "link a virtual environment with these packages as ${python_tools%/bin}"
  (cd src/typescript && npm ci --ignore-scripts) || stop "npm could not install the tools of src/typescript."
}

install_python_client() {
  "$python_tools/python" -m pip wheel --quiet --no-index --no-build-isolation --wheel-dir "$results" "$root/src/python" &&
    "$python_tools/python" -m venv --without-pip venv &&
    "$python_tools/python" -m pip --python venv install --quiet --no-index "$results"/redislocking-*.whl
}

install_typescript_client() {
  (cd "$root/src/typescript" && rm -rf dist && npm pack --pack-destination "$results") &&
    echo '{ "type": "module" }' >package.json &&
    npm install --offline "$results"/redislocking-*.tgz &&
    ln -s "$root/src/typescript/node_modules/@types" node_modules/@types &&
    "$node_tools/tsc"
}

# Runs a command as one test: check TITLE FOLDER COMMAND...
check() {
  local f=0
  printf '\n== %s\n' "$1"
  (cd "$2" && "${@:3}") || f=1
  echo "$1: $((1 - f)) passed, $f failed, 0 skipped" >>"$results/summary"
}

run_cases() {
  local status p f
  printf '\n== The cases\n'
  # They mostly wait, so more of them run at a time than there are cores.
  "$python_tools/pytest" tests/clients --quiet --numprocesses 6 --dist worksteal --basetemp "$results/pytest" ${options[@]+"${options[@]}"} </dev/null | tee "$results/cases.log"
  status=$?
  read -r p f < <(tail -n 1 "$results/cases.log" | awk '{ for (i = 2; i <= NF; i++) if ($i ~ /^passed/) p += $(i - 1); else if ($i ~ /^(failed|error|skipped)/) f += $(i - 1) } END { print p + 0, f + 0 }')
  [ "$status" -ne 0 ] && [ "$f" -eq 0 ] && f=1
  echo "the cases: $p passed, $f failed, 0 skipped" >>"$results/summary"
}

install_tools
if $builds; then
  for project in Server Cli; do
    dotnet build "src/RedisLocking.$project" --configuration Release --nologo --verbosity quiet || stop "The build of $project failed."
  done
fi

cp -r tests/clients/programs "$CLIENTS_INSTALLATION"
(cd "$CLIENTS_INSTALLATION" && install_python_client) || stop "The client for Python could not be packed and installed."
(cd "$CLIENTS_INSTALLATION" && install_typescript_client) || stop "The client for TypeScript could not be compiled, packed and installed."

check "ruff" . "$python_tools/ruff" check src/python tests/clients
check "ruff format" . "$python_tools/ruff" format --diff src/python tests/clients
check "mypy" . "$python_tools/mypy" --strict src/python/redislocking tests/clients
check "eslint" src/typescript "$node_tools/eslint" --max-warnings 0
check "eslint, the holder" "$CLIENTS_INSTALLATION" "$node_tools/eslint" --max-warnings 0 --config "$root/src/typescript/eslint.config.js" holder.ts
run_cases
summarize
