# shellcheck shell=bash
# tests/run.sh efcore10 [-- OPTION...]
#
# Runs the tests of the EF Core package on EF Core 10, and the crash matrix on MariaDB. The MySQL providers have no version for EF Core 11, so the other
# suites omit the classes that use them. Options after "--" are passed to xunit, as in: -- -class '*MySqlRaceTests'

. tests/Support/parts/jobs.sh

# shellcheck disable=SC2034 # run_tests reads the options.
if [ "${1:-}" = -- ]; then options=("${@:2}"); elif [ $# -gt 0 ]; then usage "'$1' is not an option."; fi
require efcore10

measure "the build for EF Core 10" build_for_efcore10 || exit "${stopped:?}"
prepare_test_environment
mapfile -t filter < <(exclude_categories)
filter+=(-trait- Suite=Extended)
run_tests "EF Core 10, EntityFrameworkCore.Tests" EntityFrameworkCore.Tests efcore10 "${filter[@]}"
[ ${#options[@]} -gt 0 ] || run_tests "EF Core 10, ExactlyOnce.Tests" ExactlyOnce.Tests efcore10 "${filter[@]}" -class '*MySql*'
