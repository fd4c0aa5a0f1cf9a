# shellcheck shell=bash
# tests/run.sh changed [COMMIT | --all] [--part PART] [--list] [--analyzers]
#
# Runs the tests that the changes in the working tree can affect, including committed changes and untracked files. The changes are those since
# the common ancestor of HEAD and COMMIT. The default for COMMIT is the upstream branch. eng/parts.txt determines what runs:
#
#   a file of a part          all test projects of that part
#   a file of a part in src   also the test projects of the parts that use it, except those in tests/System
#   a Markdown page           the tests that read the page
#   a script or a workflow    also lint
#   a shared or unknown file  everything, with "tests/run.sh full"
#
# The "run" rows of the table add targets for specific parts and files.
#
#   --all         selects everything, regardless of the changes
#   --part PART   keeps only the selected targets that belong to this part, or to Repository
#   --list        prints the selected targets, and runs nothing
#   --analyzers   builds with the analyzers

. tests/Support/parts/table.sh
. tests/Support/parts/selection.sh

# A renamed file is listed with both paths, because it can move between parts.
list_changed_files() {
  git diff --name-only --no-renames -z "$1" -- && git ls-files --others --exclude-standard -z
}

read_part_table

commit='@{upstream}'
has_commit=false
selects_all=false
lists_only=false
requested_part=''
build_options=()
while [ $# -gt 0 ]; do
  case $1 in
    --all) selects_all=true ;;
    --list) lists_only=true ;;
    --analyzers) build_options=(--analyzers) ;;
    --part)
      requested_part=${2:-}
      is_among "$requested_part" "${all_part_names[@]}" Repository || usage "'$requested_part' is not a part. Use one of: ${all_part_names[*]} Repository"
      shift
      ;;
    -*) usage "'$1' is not an option." ;;
    *)
      if $has_commit; then usage "Specify only one commit."; fi
      commit=$1
      has_commit=true
      ;;
  esac
  shift
done

files=()
if ! $selects_all; then
  base=$(git merge-base HEAD "$commit" 2>/dev/null) ||
    usage "Cannot find a common ancestor of HEAD and '$commit'. Specify a branch or a commit, as in: tests/run.sh changed main"
  mapfile -d '' -t files < <(list_changed_files "$base")
  wait $! || exit 1

  shared_file=$(find_shared_file "${files[@]}")
  if [ -n "$shared_file" ]; then
    echo "All tests are selected, because $shared_file does not belong to a single part." >&2
    selects_all=true
  fi
fi

if $selects_all && [ -z "$requested_part" ]; then
  targets=(full)
elif $selects_all; then
  mapfile -t targets < <(select_everything | normalize_targets)
else
  mapfile -t targets < <(select_for_files "${files[@]}" | normalize_targets)
fi

if [ -n "$requested_part" ] && [ ${#targets[@]} -gt 0 ]; then
  mapfile -t targets < <(printf '%s\n' "${targets[@]}" | filter_by_owner "$requested_part")
fi

if [ ${#targets[@]} -eq 0 ]; then
  echo "No tests are affected." >&2
elif $lists_only; then
  printf '%s\n' "${targets[@]}"
elif [ "${targets[0]}" = full ]; then
  exec tests/run.sh full
else
  echo "Selected targets: ${targets[*]}"
  exec tests/run.sh only "${build_options[@]}" "${targets[@]}"
fi
