# shellcheck shell=bash
# Describes the targets that "tests/run.sh only" accepts: what each one builds, requires and runs. only.sh explains their syntax.

# The commands that can be targets, in the order in which they run.
command_targets=(lint databases:mysql databases:mongodb efcore efcore10 native servers clients clients:examples alerts kubernetes pods sdk-only wine)

is_command_target() {
  is_among "$1" "${command_targets[@]}"
}

# Determines whether the target selects test classes by name, as in Tests:Leases,TurnTests.
is_class_target() {
  [[ $1 =~ ^[A-Za-z.]*Tests:[[:upper:]][[:alnum:],]*$ ]]
}

is_valid_target() {
  local name=$1
  if is_command_target "$1" || [ "$1" = Benchmarks:build ]; then return 0; fi
  if is_class_target "$1" || [[ $1 == *Tests:quick ]]; then name=${1%:*}; fi
  [ "$name" != dotnet-test ] && grep -qxF -- "$name" <<<"$(all_targets)"
}

# Prints the name under which needs.sh lists the programs for a target.
get_requirement() {
  case $1 in
    *:quick | *:build) echo local ;;
    databases:*) echo "${1#*:}" ;;
    clients:*) echo clients ;;
    *) if is_class_target "$1"; then echo "${1%:*}"; else echo "$1"; fi ;;
  esac
}

# Prints the projects that must be built for a target, one on each line. "dotnet-test" represents the whole solution.
get_required_projects() {
  case $1 in
    lint | models | efcore | efcore10 | pods | wine) ;;
    databases:mysql) echo Fencing.Tests ;;
    databases:mongodb) printf '%s\n' MongoDB.Tests ExactlyOnce.Tests ;;
    native | clients | clients:*) echo Cli.Tests ;;
    sdk-only) echo dotnet-test ;;
    servers) echo Vendors.Tests ;;
    alerts | kubernetes) echo Chart.Tests ;;
    # The package tests use the NuGet packages that the solution has restored.
    Repository.Tests) echo dotnet-test ;;
    *) echo "${1%:*}" ;;
  esac
}

# Prints the arguments of tests/run.sh for a command target, after its projects have been built.
get_command_line() {
  case $1 in
    lint | efcore | efcore10 | wine) echo "$1" ;;
    databases:*) echo "databases ${1#*:} --no-build" ;;
    servers) echo "servers features ${other_servers[*]:?} --no-build" ;;
    clients:examples) echo 'clients --no-build -- -k test_the_examples' ;;
    pods) echo 'pods chart' ;;
    *) echo "$1 --no-build" ;;
  esac
}

# Prints xunit's options for a class target, one on each line. Each name is a class, or a folder of the project.
get_class_filter() {
  local name names
  IFS=, read -ra names <<<"${1#*:}"
  for name in "${names[@]}"; do
    printf '%s\n' -class "*.$name" -class "*.$name.*"
  done
}

# Prints the default targets of the coverage command, one on each line.
get_coverage_targets() {
  all_projects | grep -vxE '(Chart|MongoDB|Repository|Simulation|TestSupport)\.Tests'
  echo Simulation.Tests:quick
}
