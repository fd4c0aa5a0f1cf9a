# shellcheck shell=bash
# tests/run.sh wine [STAGE]... [-- OPTION...]
#
# Runs the demo, the tool and the quick tests of all five parts on the Windows build of .NET, under Wine.
#
# STAGE is demo, tool, or a test project of these parts, such as Hosting.Tests. The default is all of them. Options after "--" are passed to xunit.
# tests/System/platforms/wine-exclusions.txt lists the tests that Wine can't run. As on a Windows machine without Docker, the tests use Garnet, and skip
# what it doesn't support.

. tests/Support/parts/jobs.sh
. tests/Support/parts/table.sh

platforms=$PWD/tests/System/platforms
test_host=$platforms/dotnet-wine.sh

# Selects the stages from those in all_stages. Each is "demo", "tool" or a test project.
parse_arguments() {
  stages=()
  # shellcheck disable=SC2034 # run_tests reads the options.
  while [ $# -gt 0 ]; do
    if [ "$1" = -- ]; then options=("${@:2}") && break; fi
    is_among "$1" "${all_stages[@]}" || usage "'$1' is not a stage. Use one of: ${all_stages[*]}"
    stages+=("$1")
    shift
  done
  [ ${#stages[@]} -gt 0 ] || stages=("${all_stages[@]}")
}

get_stage_project() {
  case $1 in
    demo) echo samples/DuplicateRegistrations/DuplicateRegistrations.csproj ;;
    tool) echo src/RedisLocking.Cli/RedisLocking.Cli.csproj ;;
    *) get_project_file "$1" ;;
  esac
}

build_stages() {
  local stage filter=${results:?}/wine.slnf
  for stage in "${stages[@]}"; do get_stage_project "$stage"; done | print_solution_filter >"$filter"
  measure "the build for wine" build_solution "$filter" || exit "${stopped:?}"
}

# run_stages [XUNIT_OPTION]...
run_stages() {
  local stage title arguments
  prepare_test_environment
  for stage in "${stages[@]}"; do
    title="wine $stage"
    case $stage in
      demo) check_program "$title" . "$test_host" samples/DuplicateRegistrations/bin/Release/net11.0/DuplicateRegistrations.dll ;;
      tool) check_program "$title" . "$platforms/check-tool.sh" "$test_host" ;;
      *)
        mapfile -t arguments < <(filter_of only "$stage:quick")
        run_tests "$title" "$stage" net11.0 "$@" "${arguments[@]}"
        if has_cpu_intensive_tests "$stage"; then run_tests "$title (CPU-intensive)" "$stage" net11.0 "$@" -trait Cost=CpuIntensive; fi
        ;;
    esac
  done
}

read_part_table
all_stages=(demo tool)
for project in $(all_projects); do
  is_among "$(find_target_owner "$project")" "${all_part_names[@]:?}" || continue
  if has_quick_tests "$project"; then all_stages+=("$project"); fi
done
parse_arguments "$@"
require wine

# Windows can't load assemblies that were precompiled for Linux.
precompiles=false build_stages

mapfile -t exclusions < <(awk '/^[A-Z]/ { print "-method-"; print "*." $1 }' "$platforms/wine-exclusions.txt")
REDIS_TEST_SOURCE=garnet skips_fail=false run_stages "${exclusions[@]}"
