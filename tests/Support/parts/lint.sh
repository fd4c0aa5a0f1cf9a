# shellcheck shell=bash
# tests/run.sh lint
#
# Runs shellcheck on the scripts of the tests, and actionlint on the workflow.

[ $# -eq 0 ] || usage "'$1' is no option."
require lint

mapfile -t scripts < <(find tests \( -name bin -o -name obj -o -name node_modules \) -prune -o -name '*.sh' -print)
check_program shellcheck . shellcheck --external-sources .ci/run "${scripts[@]}"
check_program actionlint . "$(conda_bin actionlint)/actionlint" .github/workflows/*.yml
