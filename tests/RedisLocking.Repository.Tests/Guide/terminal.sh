# shellcheck shell=bash
# The reader's terminal. The test has compiled the programs of the page already, so "dotnet" only starts them.

folder=$PWD
exec 2>&1
trap 'xargs -r kill -9 <"$folder/servers" 2>/dev/null' EXIT
: >"$folder/servers"

dotnet() {
  local run=(dotnet exec --depsfile "${TESTS:?}.deps.json" --runtimeconfig "$TESTS.runtimeconfig.json" "$folder/${program:-}/Program.dll" "${@:2}") server
  case $* in
    run) command "${run[@]}" ;;
    'run --urls '*)
      # The reader starts a server in another terminal, and waits until it listens.
      server=$(env "${run[@]}" >>"$folder/server.log" 2>&1 & echo $!)
      echo "$server" >>"$folder/servers"
      until curl --silent --output /dev/null "$3"; do
        kill -0 "$server" || { cat "$folder/server.log"; exit; }
        sleep 0.2
      done
      ;;
    *.dll\ *)
      echo $BASHPID >>"$folder/servers"
      exec "${run[@]}"
      ;;
  esac
}

# Runs page.ps1, with the function above as the program "dotnet": run_powershell INSTALLATION_FOLDER
run_powershell() {
  mkdir commands
  {
    echo '#!/usr/bin/env bash'
    declare -p PATH folder
    declare -f dotnet
    echo 'dotnet "$@"'
  } >commands/dotnet
  chmod +x commands/dotnet

  # shellcheck disable=SC2016 # PowerShell expands the variables.
  POWERSHELL_TELEMETRY_OPTOUT=1 "$1/bin/pwsh" -NoProfile -Command '$env:PATH = "$PWD/commands:$env:PATH"; . ./page.ps1' </dev/null
}
