# shellcheck shell=bash
# tests/run.sh system [PART]...     the system tier, and the contracts, connections and failovers on the oldest supported StackExchange.Redis
# tests/run.sh campaign [PART]...   the short campaigns and the models
#
# Both build first, and a skip is a failure. "tests/run.sh list" names the parts, as in: tests/run.sh system Cli.Tests Tests:least

. tests/Support/parts/jobs.sh

# How many parts run at a time, besides the patient ones.
lanes=2

# These only compute and have no deadline. They get the CPU time that the other parts leave.
patient_parts=(Analyzers.Tests models)

# Builds the projects of these parts and what they reference.
build_parts() {
  local project list=''
  if is_among dotnet-test "$@"; then build_solution RedisLocking.sln; return; fi
  for project in $(printf '%s\n' "${@%:*}" | grep -vx models | sort -u); do
    list+="${list:+, }\"$(project_folder "$project")/RedisLocking.$project.csproj\""
  done
  [ -n "$list" ] || return 0
  printf '{ "solution": { "path": "%s", "projects": [%s] } }\n' "$PWD/RedisLocking.sln" "$list" >"${results:?}/parts.slnf"
  build_solution "$results/parts.slnf"
}

# Builds the engine's projects, and then the rest of the solution while their tests run.
run_solution() {
  local part patient=() queue=()
  printf '\n== The build of the engine\n'
  build_parts "${engine_parts[@]:?}" || { stop_compiler; exit "${stopped:?}"; }

  printf '\n== The tests, and the rest of the build\n'
  for part in "${parts[@]}"; do
    if is_among "$part" "${engine_parts[@]}"; then
      queue+=("now $part")
    elif is_among "$part" "${patient_parts[@]}"; then
      patient+=("$part")
    else
      queue+=("later $part")
    fi
  done
  # xargs would join the next line to one that ends with a space.
  printf '%s\n' "rest${patient[*]:+ ${patient[*]}}" "${queue[@]}" | run_queue $((lanes + 1))
  is_built || [ ! -e "$results/build.status" ] || exit "$stopped"
}

run_parts() {
  printf '\n== The build\n'
  build_parts "${parts[@]}" || { stop_compiler; exit "$stopped"; }
  stop_compiler
  printf 'now %s\n' "${parts[@]}" | run_queue $lanes
}

suite=$1
shift
mapfile -t parts < <(parts_of "$suite")
for part in "$@"; do
  is_among "$part" "${parts[@]}" || usage "'$part' is no part of $suite. The parts: ${parts[*]}"
done
[ $# -eq 0 ] || parts=("$@")
require "${@:-$suite}"

tune_for_short_programs
# The threshold is hexadecimal.
export DOTNET_TC_CallCountThreshold=400 DOTNET_gcConcurrent=0

# It would add tests on a server that this script has not started.
unset SQLSERVER_CONNECTION_STRING

started=$(date +%s)
if [ $# -eq 0 ] && [ "$suite" != campaign ]; then run_solution; else run_parts; fi

# xargs starts no further job after one was killed.
for part in "${parts[@]}"; do
  grep -qs "^$part: " "$results/summary" || record "$part" 0 1 0 "It did not run to its end."
done
