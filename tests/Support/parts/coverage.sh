# shellcheck shell=bash
# tests/run.sh coverage [TARGET]...
#
# Measures which lines of the C# code in src the tests run. Prints the result for each part, and writes a report to
# artifacts/coverage/index.html. There is no threshold, so low coverage doesn't fail the command.
#
# TARGET  PROJECT        the Unit, Redis and System tiers of a test project, as in Hosting.Tests
#         PROJECT:quick  only its Unit and Redis tiers
#
# The default is every test project except Chart.Tests, MongoDB.Tests, Repository.Tests and TestSupport.Tests.
# Of Simulation.Tests, it includes only the quick tests.

. tests/Support/parts/jobs.sh
. tests/Support/parts/table.sh

report_generator=dotnet-reportgenerator-globaltool@5.6.0
report_folder=artifacts/coverage

collect_coverage() {
  local filter='Tier!=Campaign&Category!=Databases&Category!=Alerts&Category!=Kubernetes'
  if [[ $1 == *:quick ]]; then filter+='&Tier!=System'; fi
  run_dotnet_test "$1" "$(project_folder "${1%:*}")" --filter "$filter" --settings "$PWD/tests/Support/coverage.runsettings"
}

# Merges the results of all targets.
write_report() {
  rm -rf "$report_folder"
  dotnet tool exec --yes "$report_generator" -- "-reports:${results:?}/*.trx/*/*.cobertura.xml" "-targetdir:$report_folder" \
    "-filefilters:+$PWD/src/*" '-reporttypes:Html;lcov' -verbosity:Warning
}

# Prints "COVERED TOTAL FILE" for each source file. A line can occur in multiple classes or assemblies, and is counted once.
count_lines() {
  awk -F '[:,]' '
    $1 == "SF" { file = substr($0, 4) }
    $1 == "DA" && !seen[file, $2]++ { total[file]++ }
    $1 == "DA" && $3 > 0 && !hit[file, $2]++ { covered[file]++ }
    END { for (file in total) print covered[file] + 0, total[file], file }' "$report_folder/lcov.info"
}

print_part_coverage() {
  local covered total file
  read_part_table
  count_lines | while read -r covered total file; do
    echo "$covered $total $(find_owner "${file#"$PWD"/}")"
  done | awk '
    { covered[$3] += $1; total[$3] += $2 }
    END { for (part in total) printf "- %s: %.1f%% (%d of %d lines)\n", part, 100 * covered[part] / total[part], covered[part], total[part] }' | sort
}

for target in "$@"; do
  if [[ ! $target =~ ^[A-Za-z.]*Tests(:quick)?$ ]] || ! is_valid_target "$target"; then usage "'$target' is not a target."; fi
done
targets=("$@")
[ ${#targets[@]} -gt 0 ] || mapfile -t targets < <(get_coverage_targets)

mapfile -t requirements < <(for target in "${targets[@]}"; do get_requirement "$target"; done | sort -u)
require "${requirements[@]}"

export REDIS_TEST_SOURCE=redis-server
unset REDIS_TEST_IMAGE
prepare_test_environment
# The collector is a profiler, which requires diagnostics. A CI build would replace the source paths that the report needs.
unset DOTNET_EnableDiagnostics CI

# The collector silently misses precompiled methods, so this build replaces the ReadyToRun assemblies of the other commands.
precompiles=false RunAnalyzers=false measure "the build" build_targets "${targets[@]}" || exit "${stopped:?}"
for target in "${targets[@]}"; do measure "$target" collect_coverage "$target"; done

measure "the report" write_report || stop "ReportGenerator could not create the report."
printf '\n== Line coverage of the assemblies that the tests loaded\n'
print_part_coverage | tee "$report_folder/parts.txt"
[ -s "$report_folder/parts.txt" ] || stop "The collector recorded no source file in src."
echo "The report is $report_folder/index.html."
