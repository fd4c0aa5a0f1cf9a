# shellcheck shell=bash
# Determines which linter checks a file. lint.sh runs the linters, and selection.sh selects that command when such a file changes.

# Sets the variable "linter" to shellcheck, eslint or actionlint, or fails if none applies. Printing the name would require a subshell for each file.
# shellcheck disable=SC2034 # lint.sh reads the variable.
find_linter() {
  local first_line='' shell_header='^(#!.*[/ ](ba|da|a|k)?sh([[:space:]]|$)|# shellcheck shell=)' node_header='^#!.*[/ ]node([[:space:]]|$)'
  [ -f "$1" ] || return 1
  case $1 in
    *.sh | *.bash) linter=shellcheck ;;
    *.js | *.mjs | *.cjs) linter=eslint ;;
    .github/workflows/*.yml | .github/workflows/*.yaml) linter=actionlint ;;
    # A TypeScript program can also start with "#!/usr/bin/env node".
    *.ts) return 1 ;;
    *)
      read -r -n 200 first_line <"$1"
      if [[ $first_line =~ $shell_header ]]; then
        linter=shellcheck
      elif [[ $first_line =~ $node_header ]]; then
        linter=eslint
      else
        return 1
      fi
      ;;
  esac
}
