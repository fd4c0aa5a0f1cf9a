# shellcheck shell=bash
# tests/run.sh wine [STAGE]... [-- OPTION...]
#
# Runs the demo, the tool and the quick tests of all five parts on the Windows build of .NET, under Wine.
#
# STAGE is demo, tool, or a test project of these parts, such as Hosting.Tests. The default is all of them. Options after "--" are passed to xunit.
# tests/System/platforms/wine-exclusions.txt lists the tests that Wine can't run. As on a Windows machine without Docker, the tests use Garnet, and skip
# what it doesn't support.

. tests/Support/parts/platforms.sh
. tests/Support/parts/table.sh

read_part_table
all_stages=(demo tool)
for project in $(all_projects); do
  is_among "$(find_target_owner "$project")" "${all_part_names[@]:?}" || continue
  if has_quick_tests "$project"; then all_stages+=("$project"); fi
done
parse_platform_arguments "$@"
require wine

# Windows can't load assemblies that were precompiled for Linux.
# shellcheck disable=SC2119 # The build needs no options.
precompiles=false build_stages

mapfile -t exclusions < <(awk '/^[A-Z]/ { print "-method-"; print "*." $1 }' "$platforms/wine-exclusions.txt")
REDIS_TEST_SOURCE=garnet skips_fail=false run_stages net10.0 "${exclusions[@]}"
