# shellcheck shell=bash
# Selects the targets for a list of changed files. changed.sh describes the rules.

. tests/Support/parts/linters.sh

is_page() {
  [[ $1 == *.md ]]
}

# Prints the first file that can affect any test, or nothing.
find_shared_file() {
  local file owner
  for file in "$@"; do
    is_page "$file" && continue
    owner=$(find_owner "$file")
    if [ -z "$owner" ] || [ "$owner" = Shared ]; then
      echo "$file"
      return
    fi
  done
}

# Prints the parts that own the files. A page belongs to no part, even in the folder of a project.
find_changed_parts() {
  local file
  for file in "$@"; do
    is_page "$file" || find_owner "$file"
  done | sort -u | grep -vx Repository
}

# Prints the targets of the "run" rows whose pattern matches one of the files.
select_by_pattern() {
  local pattern file
  for pattern in "${run_triggers[@]:?}"; do
    for file in "$@"; do
      if is_page "$file" && ! is_page "$pattern"; then continue; fi
      # shellcheck disable=SC2053 # The right side is a pattern.
      if [[ $file == $pattern ]]; then
        get_triggered_targets "$pattern"
        break
      fi
    done
  done
}

select_for_files() {
  local file part project folder owner source_files=() changed_parts source_parts dependent_parts
  for file in "$@"; do
    if [[ $file == src/* ]]; then source_files+=("$file"); fi
  done
  mapfile -t changed_parts < <(find_changed_parts "$@")
  mapfile -t source_parts < <(find_changed_parts "${source_files[@]}")
  mapfile -t dependent_parts < <(find_dependent_parts "${source_parts[@]}")

  for project in $(all_targets | grep 'Tests$'); do
    folder=$(project_folder "$project")
    owner=$(find_owner "$folder/")
    if is_among "$owner" "${changed_parts[@]}"; then
      echo "$project"
    elif is_among "$owner" "${dependent_parts[@]}" && [[ $folder != tests/System/* ]]; then
      echo "$project"
    fi
  done
  for part in "${changed_parts[@]}"; do get_triggered_targets "$part"; done
  select_by_pattern "$@"
  for file in "$@"; do
    if find_linter "$file"; then echo lint; fi
  done
}

select_everything() {
  local trigger
  all_targets | grep -vx dotnet-test
  for trigger in "${run_triggers[@]:?}"; do get_triggered_targets "$trigger"; done
}

# Determines whether the first target runs a subset of the tests of another one: is_redundant TARGET SELECTED_TARGET...
is_redundant() {
  case $1 in
    *:quick | clients:examples) ;;
    *) is_class_target "$1" || return 1 ;;
  esac
  is_among "${1%:*}" "${@:2}"
}

# Copies targets from the standard input without duplicates and subsets. The long ones come first, so that none of them runs alone at the end.
normalize_targets() {
  local target selected
  mapfile -t selected
  {
    for target in $(all_targets) "${command_targets[@]:?}"; do
      if is_among "$target" "${selected[@]}"; then echo "$target"; fi
    done
    printf '%s\n' "${selected[@]}"
  } | awk 'NF && !seen[$0]++' | while read -r target; do
    is_redundant "$target" "${selected[@]}" || echo "$target"
  done
}

# Copies the targets of one owner from the standard input.
filter_by_owner() {
  local target
  while read -r target; do
    if [ "$(find_target_owner "$target")" = "$1" ]; then echo "$target"; fi
  done
}
