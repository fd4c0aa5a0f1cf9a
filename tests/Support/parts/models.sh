# shellcheck shell=bash
# tests/run.sh models [FAULTS]
#
# Checks the protocol models in tests/System/model with spin. FAULTS is the maximum number of faults in one handoff. The default
# is 1. With 2, the check takes several minutes longer.

[[ $* =~ ^[0-9]?$ ]] || usage "'$*' is not a valid number of faults. Specify an integer from 0 to 9."
require models

log=${results:?}/models.log
printf '\n== Protocol models\n'
nice -n "${niceness:-0}" bash tests/System/model/run.sh "$@" 2>&1 | tee "$log"
status=$?
passed=$(grep -c '^passed  ' "$log")
failed=$(grep -c '^FAILED  ' "$log")
judge models $status $((passed + failed)) "$passed" "$failed" "$log" "$(grep -v '^passed  ' "$log")"
