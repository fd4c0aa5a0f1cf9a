# shellcheck shell=bash
# The steps that net11.sh and wine.sh share. Both run the demo, the tool and the quick and CPU-intensive tests of some projects on another runtime.

. tests/Support/parts/jobs.sh
. tests/System/platforms/runtimes.sh

platforms=$PWD/tests/System/platforms
test_host=$platforms/dotnet-${command_name:?}.sh

# Selects the stages from those in all_stages. Each is "demo", "tool" or a test project.
parse_platform_arguments() {
  stages=()
  # shellcheck disable=SC2034 # run_tests reads the options.
  while [ $# -gt 0 ]; do
    if [ "$1" = -- ]; then options=("${@:2}") && break; fi
    is_among "$1" "${all_stages[@]:?}" || usage "'$1' is not a stage. Use one of: ${all_stages[*]}" "tests/Support/parts/$command_name.sh"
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

# build_stages [MSBUILD_OPTION]...
build_stages() {
  local stage filter=${results:?}/$command_name.slnf
  for stage in "${stages[@]}"; do get_stage_project "$stage"; done | print_solution_filter >"$filter"
  measure "the build for $command_name" build_solution "$filter" "$@" || exit "${stopped:?}"
}

# run_stages TEST_OUTPUT_FOLDER [XUNIT_OPTION]...
run_stages() {
  local stage title arguments
  prepare_test_environment
  for stage in "${stages[@]}"; do
    title="$command_name $stage"
    case $stage in
      demo) check_program "$title" . "$test_host" samples/DuplicateRegistrations/bin/Release/net10.0/DuplicateRegistrations.dll ;;
      tool) check_program "$title" . "$platforms/check-tool.sh" "$test_host" ;;
      *)
        mapfile -t arguments < <(filter_of only "$stage:quick")
        run_tests "$title" "$stage" "$@" "${arguments[@]}"
        if has_cpu_intensive_tests "$stage"; then run_tests "$title (CPU-intensive)" "$stage" "$@" -trait Cost=CpuIntensive; fi
        ;;
    esac
  done
}
