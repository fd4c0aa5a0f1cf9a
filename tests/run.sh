#!/usr/bin/env bash
# tests/run.sh                   builds once and runs the tests, without those that have the trait Category=Campaign. The contracts,
#                                connections and failovers also run on the least StackExchange.Redis that is supported.
# tests/run.sh quick             the contracts of all locks, on Redis and in memory, and the adapters; it builds without the analyzers
# tests/run.sh full              what CI runs: also the campaigns, the models, all tests of the locks and of the versioned values on the least
#                                client, and the tests of the packages on a fresh clone
# tests/run.sh [full] PART...    only these parts, as a run names them, for example: tests/run.sh Cli.Tests Tests:least models
#
# The last line is "N passed, N failed". Needs the .NET SDK. When redis-server, luacheck, PostgreSQL, MariaDB, Chromium, node, Helm,
# openapi-typescript, Kiota or spin are missing, it installs them if it runs as root on Debian or Ubuntu. The tests start their own servers on
# free loopback ports and never touch another one. Tests that need micromamba are left to the other commands that .ci/run calls.
set -uo pipefail
. "$(dirname "$0")/signals.sh"
cd "$(dirname "$0")/.." || exit 1

configuration=Release

# The tests start many programs that live for seconds and mostly wait. These settings save the time that the runtime would spend on
# optimizing them, on protecting the code that it generates, and on spinning threads. The threshold is hexadecimal.
export DOTNET_TieredPGO=0 DOTNET_TC_CallCountThreshold=400 DOTNET_EnableWriteXorExecute=0 DOTNET_EnableDiagnostics=0
export DOTNET_gcServer=0 DOTNET_gcConcurrent=0 DOTNET_ThreadPool_UnfairSemaphoreSpinLimit=0

# It would add tests on a server that this script has not started.
unset SQLSERVER_CONNECTION_STRING

passed=0
failed=0
broken=()
told=()

step() { printf '\n== %s\n' "$*"; }

finish() {
  for what in "${told[@]:-}"; do [ -n "$what" ] && printf '%s\n' "$what"; done
  # All names once more, because the details above can be too long for a reader of the last lines.
  [ -z "${results:-}" ] || (cd "$results" && grep -sE '\[FAIL\]$' -- *.log | head -n 30)
  for what in "${broken[@]:-}"; do [ -n "$what" ] && printf 'FAILED: %s\n' "$what"; done
  printf '%d passed, %d failed\n' "$passed" "$failed"
  [ "$failed" -eq 0 ] && exit 0
  exit 1
}

fail() {
  broken+=("$1")
  failed=$((failed + 1))
}

# install_program PROGRAM PACKAGE WHAT
install_program() {
  command -v "$1" >/dev/null && return 0
  if [ "$(id -u)" -eq 0 ] && command -v apt-get >/dev/null; then
    step "Installing $1"
    apt-get update -qq && DEBIAN_FRONTEND=noninteractive apt-get install -y -qq "$2" >/dev/null && return 0
  fi
  echo "The tests need $3. Install it, on Debian and Ubuntu with 'sudo apt-get install $2', and run this again." >&2
  return 1
}

has_postgres() {
  command -v initdb >/dev/null || compgen -G "/usr/lib/postgresql/*/bin/initdb" >/dev/null
}

install_postgres() {
  has_postgres && return 0
  if [ "$(id -u)" -eq 0 ] && command -v apt-get >/dev/null; then
    step "Installing PostgreSQL"
    # Its programs are wanted, and not the cluster that Debian would create and start.
    apt-get update -qq && DEBIAN_FRONTEND=noninteractive apt-get install -y -qq postgresql-common >/dev/null &&
      sed -i 's/^#* *create_main_cluster.*/create_main_cluster = false/' /etc/postgresql-common/createcluster.conf &&
      DEBIAN_FRONTEND=noninteractive apt-get install -y -qq postgresql >/dev/null && has_postgres && return 0
  fi
  echo "The tests need PostgreSQL's server programs (10 or later). Install them, on Debian and Ubuntu with 'sudo apt-get install postgresql', and run this again." >&2
  return 1
}

# The package has the server's programs, and no service.
install_mariadb() {
  command -v mysqld >/dev/null || PATH=$PATH:/usr/sbin install_program mariadbd mariadb-server-core "the server program of MariaDB or MySQL"
}

has_chromium() {
  command -v chromium-headless-shell >/dev/null || command -v chromium >/dev/null || command -v chromium-browser >/dev/null || command -v google-chrome >/dev/null
}

# The tests prefer the headless shell, because the whole browser needs several times its CPU time for each new profile.
install_chromium() {
  command -v chromium-headless-shell >/dev/null && return 0
  if [ "$(id -u)" -eq 0 ] && command -v apt-get >/dev/null; then
    step "Installing Chromium's headless shell"
    apt-get update -qq && DEBIAN_FRONTEND=noninteractive apt-get install -y -qq chromium-headless-shell >/dev/null
  fi
  has_chromium && return 0
  echo "The tests need a browser, Chromium or Chrome. Install it, on Debian with 'sudo apt-get install chromium-headless-shell', and run this again." >&2
  return 1
}

install_client_tools() {
  step "The generators of clients"
  tests/RedisLocking.Server.Tests/Clients/Tools/install.sh
}

install_chart_tools() {
  step "The chart's tools"
  tests/RedisLocking.Chart.Tests/Tools/install.sh
}

# A part of the run is "models", or the name of a project without "RedisLocking.". After the name, ":least" means on the least client,
# ":clone" means the tests of the packages on a fresh clone, and ":quick" leaves out the tests with processes, a browser or outages.
# All of MongoDB.Tests needs tests/databases.sh.
projects=$(tr -s '\\' '/' <RedisLocking.sln | sed -nE 's|.*"tests/RedisLocking\.([A-Za-z.]*Tests)/.*|\1|p' | sort -u | grep -vx MongoDB.Tests)

# These use short TTLs and mostly wait. They are built first and run beside the rest of the build, which has a low priority.
engine_parts=(FaultTests Tests FaultTests:least Optimistic.Tests Tests:least ContractTests ContractTests:least Optimistic.Tests:least Vendors.Tests Vendors.Tests:least)

# The long ones first, so that none of them is left alone at the end.
long_parts=(Server.Tests Cli.Tests Samples.Tests ExactlyOnce.Tests Repository.Tests Chart.Tests AspNetCore.Tests)

# These only compute and have no deadline. They get the CPU time that the other parts leave.
patient_parts=(Analyzers.Tests models)

full_parts=(Repository.Tests:clone models)
quick_parts=(ContractTests:quick AspNetCore.Tests:quick MediatR.Tests)

# How many parts run at a time, besides the patient ones.
lanes=2

# How many test classes of a project run at a time. xunit's default is one for each core, and TestsMostlyWait makes it six.
classes_at_once() {
  case $1 in
    ContractTests) [ "$2" = quick ] && echo 12 ;;
    Optimistic.Tests | Server.Tests | AspNetCore.Tests) echo 4 ;;
    FaultTests | Cli.Tests | Migration.Tests) echo 3 ;;
  esac
}

classes_on_least_client() {
  case $1 in
    ContractTests) printf '%s\n' '*.Redis*' '*.Quorum*' ;;
    FaultTests) printf '%s\n' '*.Topologies.*' ;;
    Optimistic.Tests) printf '%s\n' '*.Calls.*' '*.Values.*' '*.Transactions.*' '*.WatchFailoverTests' '*.WatchOutageTests' ;;
    Tests) printf '%s\n' '*.Connections.*' '*.HoldOffs.*' '*.Replicas.*' '*.UnusableRedisTests' '*.Waiting.OutageTests' ;;
  esac
}

is_among() {
  grep -qxF -- "$1" < <(printf '%s\n' "${@:2}")
}

is_part() {
  is_among "$1" "${engine_parts[@]}" "${full_parts[@]}" "${quick_parts[@]}" || grep -qxF -- "$1" <<<"$projects"
}

all_parts() {
  {
    printf '%s\n' "${engine_parts[@]}"
    $is_full && printf '%s\n' "${full_parts[@]}"
    printf '%s\n' "${long_parts[@]}" "$projects"
  } | awk '!seen[$0]++'
}

# Builds a solution. The compiler stays for the next build, because it is quick once it is warm. It keeps the priority that it starts with.
build() {
  # The first generation of the heap is 64 MB, because the compiler allocates much that it soon drops.
  DOTNET_GCgen0size=4000000 nice -n 19 dotnet build "$1" --configuration "$configuration" --nologo -v quiet -p:UseSharedCompilation=true "$build_option"
}

# Builds the projects of these parts and what they reference.
build_parts() {
  local list
  list=$(printf '%s\n' "${@%%:*}" | grep -vx models | sort -u | sed 's|.*|"tests/RedisLocking.&/RedisLocking.&.csproj"|' | paste -sd, -)
  [ -n "$list" ] || return 0
  printf '{ "solution": { "path": "%s", "projects": [%s] } }\n' "$PWD/RedisLocking.sln" "$list" >"$results/parts.slnf"
  build "$results/parts.slnf"
}

# The compiler must end, because it would keep the output of this script open.
stop_compiler() {
  dotnet build-server shutdown --vbcscompiler >/dev/null 2>&1
}

# Runs the executable of a test project: run_tests PROJECT VARIANT.
run_tests() {
  local project=$1 variant=$2 folder=net10.0 options=(-noLogo -noColor -noAutoReporters) threads class category
  # These have commands of their own.
  for category in Databases Alerts Kubernetes; do options+=(-trait- "Category=$category"); done
  threads=$(classes_at_once "$project" "$variant")
  [ -n "$threads" ] && options+=(-maxThreads "$threads")
  $is_full || options+=(-trait- Category=Campaign)
  case $variant in
    clone)
      options+=(-class '*.Packages.*')
      export PACK_FRESH_CLONE=1
      ;;
    quick) options+=(-class- '*.Servers.*' -class- '*.Pages.*' -class- '*.StoreOutageTests') ;;
    least)
      folder=least-client
      $is_full || while read -r class; do options+=(-class "$class"); done < <(classes_on_least_client "$project")
      ;;
  esac
  cd "tests/RedisLocking.$project/bin/$configuration/$folder" && nice -n "$niceness" dotnet "RedisLocking.$project.dll" "${options[@]}"
}

elapsed() {
  echo $(($(date +%s) - started))
}

# Runs one part, and writes its output and its exit code to files: run_part PART NICENESS.
run_part() {
  local part=$1 niceness=$2 began variant=""
  began=$(elapsed)
  [[ $part == *:* ]] && variant=${part#*:}
  if [ "$part" = models ]; then
    nice -n "$niceness" tests/model/run.sh
  else
    (run_tests "${part%%:*}" "$variant")
  fi >"$results/$part.log" 2>&1 </dev/null
  echo $? >"$results/$part.status"
  echo "$part: $(($(elapsed) - began)) s, from $began s"
}

# One line of the queue: "rest PART..." builds the solution and runs the patient parts, "later PART" waits for that build, "now PART" does not.
run_job() {
  local part
  case $1 in
    rest)
      build RedisLocking.sln >"$results/build.log" 2>&1 </dev/null
      echo $? >"$results/build.ended" && mv "$results/build.ended" "$results/build.status"
      stop_compiler
      echo "the build: until $(elapsed) s"
      is_built || return 0
      for part in "${@:2}"; do run_part "$part" 19; done
      ;;
    later)
      until [ -e "$results/build.status" ]; do sleep 1; done
      is_built && run_part "$2" 0
      ;;
    now) run_part "$2" 0 ;;
  esac
  return 0
}

is_built() {
  [ "$(cat "$results/build.status")" = 0 ]
}

# Runs the jobs of the standard input, so many at a time. xargs starts them, because a shell ignores signals in its background jobs.
run_queue() {
  export configuration results build_option is_full started
  export -f build classes_at_once classes_on_least_client elapsed is_built run_job run_part run_tests stop_compiler
  xargs -P "$1" -L 1 bash -c 'run_job "$@"' job
}

count_models() {
  local log=$results/models.log p=0 f=0
  step "The models of the protocols"
  cat "$log"
  read -r p f < <(sed -nE '$s/^([0-9]+) passed, ([0-9]+) failed$/\1 \2/p' "$log") || { p=0 f=0; }
  passed=$((passed + p))
  failed=$((failed + f))
  [ "$f" -gt 0 ] && broken+=("the models: $f")
  [ "$((p + f))" -eq 0 ] && fail "the models were not checked"
}

count_tests() {
  local part=$1 log=$results/$1.log status total=0 f=0 s=0 unrun=0 p
  status=$(cat "$results/$part.status" 2>/dev/null || echo "none")
  step "$part"
  read -r total f s unrun < <(sed -nE 's/.* Total: ([0-9]+), Errors: [0-9]+, Failed: ([0-9]+), Skipped: ([0-9]+), Not Run: ([0-9]+),.*/\1 \2 \3 \4/p' "$log" | tail -n 1) ||
    { total=0 f=0 s=0 unrun=0; }
  s=$((s + unrun))
  p=$((total - f - s))
  passed=$((passed + p))
  failed=$((failed + f))

  # The log also has what the applications under test write. xunit indents the details of a failure by six spaces.
  awk '/^    [^ ].*\[(FAIL|SKIP)\]$|^ +\[.*(Failure|FATAL).*\]/ { shown = 1; print; next } shown && /^(      |$)/ { print; next } { shown = 0 }' "$log"
  echo "$p passed, $f failed, $s skipped"
  [ "$f" -gt 0 ] && broken+=("$part: $f")
  [ "$s" -gt 0 ] && fail "$part skipped $s tests; a test that cannot run must fail and say why"
  # Repeated at the end, for readers who see only the last lines.
  [ "$f" -gt 0 ] && told+=("$(grep -E -A 12 '\[FAIL\]$' "$log" | head -n 60)")
  if [ "$f" -eq 0 ] && { [ "$status" != 0 ] || [ "$p" -eq 0 ]; }; then
    tail -n 60 "$log"
    fail "$part ended with exit code $status after $p tests"
  fi
}

install_tools() {
  install_program luacheck lua-check "the program luacheck" || { fail "luacheck is missing"; finish; }
  install_postgres || { fail "PostgreSQL is missing"; finish; }
  install_mariadb || { fail "MariaDB is missing"; finish; }
  install_chromium || { fail "Chromium is missing"; finish; }
  install_client_tools || { fail "the generators of clients are missing"; finish; }
  install_chart_tools || { fail "the tools of the chart's tests are missing"; finish; }
}

# Builds the engine's projects, and then the rest of the solution while their tests run.
run_solution() {
  local part patient=()
  step "The build of the engine"
  build_parts "${engine_parts[@]}" || { stop_compiler; fail "the build"; finish; }

  step "The tests, and the rest of the build"
  for part in "${parts[@]}"; do
    is_among "$part" "${patient_parts[@]}" && patient+=("$part")
  done
  {
    echo rest "${patient[@]}"
    for part in "${parts[@]}"; do
      if is_among "$part" "${engine_parts[@]}"; then
        echo now "$part"
      elif ! is_among "$part" "${patient_parts[@]}"; then
        echo later "$part"
      fi
    done
  } | run_queue $((lanes + 1))

  step "The rest of the build"
  cat "$results/build.log"
  is_built || { fail "the build"; parts=("${engine_parts[@]}"); }
}

run_parts() {
  step "The build"
  build_parts "${parts[@]}" || { stop_compiler; fail "the build"; finish; }
  stop_compiler
  step "The tests"
  printf 'now %s\n' "${parts[@]}" | run_queue "$lanes"
}

is_full=false
[ "${1:-}" = full ] && is_full=true && shift
mode=${*:-all}
build_option=-p:Precompile=true
parts=()
case $mode in
  all)
    while read -r part; do parts+=("$part"); done < <(all_parts)
    ;;
  quick)
    parts=("${quick_parts[@]}")
    build_option=-p:RunAnalyzers=false
    ;;
  *)
    for part in "$@"; do
      is_part "$part" || { echo "Usage: tests/run.sh [quick | [full] PART...]. The parts: $(is_full=true all_parts | xargs)" >&2; exit 64; }
    done
    parts=("$@")
    ;;
esac

install_program redis-server redis-server "the program redis-server (5 or later)" || { fail "redis-server is missing"; finish; }
[ "$mode" = quick ] || install_tools

results=$(mktemp -d)
trap 'rm -rf "$results"' EXIT
started=$(date +%s)
if [ "$mode" = all ]; then run_solution; else run_parts; fi

for part in "${parts[@]}"; do
  if [ "$part" = models ]; then count_models; else count_tests "$part"; fi
done
echo
finish
