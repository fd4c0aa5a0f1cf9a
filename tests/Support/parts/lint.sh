# shellcheck shell=bash
# tests/run.sh lint
#
# Runs shellcheck on shell scripts, ESLint on JavaScript files, and actionlint on GitHub workflows.
#
# The command checks every such file that Git doesn't ignore, including untracked files. A script is identified by its extension or its first
# line. The older files in tests/Support/lint/exempt.txt are skipped.

. tests/Support/parts/linters.sh

[ $# -eq 0 ] || usage "'$1' is not an option."
require lint

exempt_list=tests/Support/lint/exempt.txt
node_modules=$PWD/artifacts/tools/eslint/node_modules

mapfile -t exempt_files < <(grep '^[^#]' $exempt_list)
for file in "${exempt_files[@]}"; do
  [ -f "$file" ] || stop "$file does not exist. Remove it from $exempt_list."
done

# In an empty repository, every file that isn't ignored is untracked. This also works in a source archive.
git init --quiet --bare "${results:?}/lint.git"
git --git-dir="$results/lint.git" --work-tree=. ls-files -z --others --exclude-standard >"$results/lint-files" || stop "Cannot list the files."

shell_files=() javascript_files=() workflows=()
while IFS= read -r -d '' file; do
  find_linter "$file" || continue
  is_among "$file" "${exempt_files[@]}" && continue
  case $linter in
    shellcheck) shell_files+=("$file") ;;
    eslint) javascript_files+=("$file") ;;
    actionlint) workflows+=("$file") ;;
  esac
done <"$results/lint-files"

check_program shellcheck . shellcheck --external-sources --source-path=SCRIPTDIR -- "${shell_files[@]}"
NODE_PATH=$node_modules check_program "eslint, JavaScript" . "$node_modules/.bin/eslint" --max-warnings 0 \
  --config tests/Support/lint/eslint.config.cjs -- "${javascript_files[@]}"
check_program actionlint . "$(conda_bin actionlint)/actionlint" "${workflows[@]}"
