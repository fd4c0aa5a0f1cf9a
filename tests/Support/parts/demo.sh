# shellcheck shell=bash
# tests/run.sh demo
#
# Runs the README's demo as a user does: in a copy of the repository that hasn't been built, in Debug, and without StrictBuild.
#
# The other commands use strict or Release builds, which don't import eng/QuickBuild.targets. The copy includes uncommitted changes.

# The output goes to a file, because a build server could keep a pipe open.
run_demo() {
  local status
  run_with_time_limit 600 env -u StrictBuild -u CI dotnet run --project samples/DuplicateRegistrations >"${results:?}/demo.txt" 2>&1
  status=$?
  cat "$results/demo.txt"
  return $status
}

[ $# -eq 0 ] || usage "'$1' is not an option."
require demo

copy=${results:?}/demo
mkdir "$copy"
# Git also lists a deleted file until the deletion is staged.
git ls-files -z --cached --others --exclude-standard | tar --create --null --files-from - --ignore-failed-read | tar --extract --directory "$copy" ||
  stop "The repository could not be copied."
check_program demo "$copy" run_demo
