# shellcheck shell=bash
# How a command starts and ends. A command is a file in this folder. It reads its arguments from "$@", and its first comment is its help.

bad_usage=64

# The exit code of a command that has recorded why it stopped.
stopped=70

print_header() {
  sed -nE '1d; /^#/!q; s/^# ?//p' "$1"
}

# usage MESSAGE [FILE]
usage() {
  { printf '%s\n\n' "$1" && print_header "${2:-${BASH_SOURCE[1]}}"; } >&2
  exit $bad_usage
}

stop() {
  record "${command_name:?}" 0 1 0 "$*"
  exit $stopped
}

# Runs a command in this shell: enter_command NAME ARGUMENT...
enter_command() {
  command_name=$1
  shift
  if [ "$*" = --help ]; then print_header "tests/Support/parts/$command_name.sh" && exit; fi
  # shellcheck source=/dev/null
  . "tests/Support/parts/$command_name.sh"
}

# Runs a command in a subshell, so that its settings do not reach the next one. Never call this in a condition, where bash ignores "set -e".
run_command() {
  local status
  (enter_command "$@")
  status=$?
  case $status in
    0 | "$stopped") ;;
    "$bad_usage") exit $bad_usage ;;
    *) record "$1" 0 1 0 "The command exited with code $status." ;;
  esac
}

run_and_summarize() {
  if [ $# -le 3 ] && [ "${*: -1}" = --help ]; then enter_command "$1" --help; fi
  results=$(mktemp -d) || exit 1
  # shellcheck disable=SC2034 # results.sh reads it.
  started=$(date +%s)
  trap 'rm -rf "$results"' EXIT
  trap 'exit 130' INT
  run_command "$@"
  summarize
}
