# shellcheck shell=bash
# Reads eng/parts.txt, whose comments describe each type of row.

all_part_names=()
run_triggers=()
declare -A used_parts path_owners command_owners run_targets

read_part_table() {
  local type key values value items
  while read -r type key values; do
    read -ra items <<<"$values"
    case $type in
      part)
        all_part_names+=("$key")
        used_parts[$key]=$values
        ;;
      path) for value in "${items[@]}"; do path_owners[$value]=$key; done ;;
      command) for value in "${items[@]}"; do command_owners[$value]=$key; done ;;
      run)
        [ -n "${run_targets[$key]:-}" ] || run_triggers+=("$key")
        run_targets[$key]+=" $values"
        ;;
    esac
  done <eng/parts.txt
}

# Prints the owner of a file, or nothing if no row matches it.
find_owner() {
  local path=$1
  while [ -z "${path_owners[$path]:-}" ]; do
    path=${path%/}
    [[ $path == */* ]] || return 0
    path=${path%/*}/
  done
  echo "${path_owners[$path]}"
}

find_target_owner() {
  local name=${1%:*}
  if [ -n "${command_owners[$name]:-}" ]; then
    echo "${command_owners[$name]}"
  else
    find_owner "$(project_folder "$name")/"
  fi
}

# Prints the parts that use one of the given parts, directly or through another part. One pass is enough, because a part uses only preceding parts.
find_dependent_parts() {
  local part used_part affected=("$@")
  for part in "${all_part_names[@]}"; do
    for used_part in ${used_parts[$part]}; do
      if is_among "$used_part" "${affected[@]}"; then
        affected+=("$part")
        echo "$part"
        break
      fi
    done
  done
}

# Prints the targets in the "run" rows of a trigger, one on each line.
get_triggered_targets() {
  local target
  for target in ${run_targets[$1]:-}; do echo "$target"; done
}
