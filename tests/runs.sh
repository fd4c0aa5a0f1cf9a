# What the commands beside tests/run.sh share. They source this file in the root of the repository, and set the array "options" for xunit.

results=$(mktemp -d)
trap 'rm -rf "$results"' EXIT

stop() {
  printf '%s\n0 passed, 1 failed\n' "$*"
  exit 1
}

# Installs packages of conda-forge, unless the program is there: install_conda FOLDER "PACKAGE..." PROGRAM OTHER_WAY
install_conda() {
  local said packages
  read -ra packages <<<"$2"
  [ -x "$1/bin/$3" ] && return
  command -v micromamba >/dev/null || stop "$2 is installed with the program micromamba, which was not found. Install it, or $4."
  said=$(micromamba create --yes --prefix "$1" --override-channels --channel conda-forge "${packages[@]}" 2>&1) &&
    [ -x "$1/bin/$3" ] || stop "micromamba could not install $2 from conda-forge. It said: $said"
}

build_projects() {
  local project
  for project in "$@"; do
    dotnet build "tests/RedisLocking.$project" --configuration Release --nologo --verbosity quiet || stop "The build of $project failed."
  done
}

# Runs the executable of a test project, and adds a line to the summary: run_tests TITLE PROJECT FOLDER OPTION...
run_tests() {
  local log=$results/$RANDOM$RANDOM.log status total=0 f=0 s=0
  (cd "tests/RedisLocking.$2/bin/Release/$3" && dotnet "RedisLocking.$2.dll" -noLogo -noColor -noAutoReporters "${@:4}" ${options[@]+"${options[@]}"}) >"$log" 2>&1 </dev/null
  status=$?
  read -r total f s < <(sed -nE 's/.* Total: ([0-9]+), Errors: [0-9]+, Failed: ([0-9]+), Skipped: ([0-9]+),.*/\1 \2 \3/p' "$log" | tail -n 1) || { total=0 f=0 s=0; }
  printf '\n== %s\n%s\n' "$1" "$(cat "$log")"
  # A run that was broken off, or that found no test although the caller chose none, counts as a failure.
  if [ "$f" -eq 0 ] && { [ "$status" -ne 0 ] || [ "$((total + ${#options[@]}))" -eq 0 ]; }; then total=$((total + 1)) f=1; fi
  echo "$1: $((total - f - s)) passed, $f failed, $s skipped" >>"$results/summary"
}

# Prints one line for each run, and then "N passed, N failed". Fails unless a test passed and none failed.
summarize() {
  echo
  awk '{ print; passed += $(NF - 5); failed += $(NF - 3) } END { print passed " passed, " failed " failed"; exit failed || !passed }' "$results/summary"
}
