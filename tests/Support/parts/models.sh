# shellcheck shell=bash
# tests/run.sh models [FAULTS]
#
# Checks the models of the protocols in tests/System/model with spin. FAULTS says how many things may go wrong in one hand-off. The default
# is 1, and 2 takes minutes longer.

[[ $* =~ ^[0-9]?$ ]] || usage "'$*' is no number of faults."
require models

log=${results:?}/models.log
printf '\n== The models of the protocols\n'
nice -n "${niceness:-0}" bash tests/System/model/run.sh "$@" 2>&1 | tee "$log"
status=$?
passed=$(grep -c '^passed  ' "$log")
failed=$(grep -c '^FAILED  ' "$log")
judge models $status $((passed + failed)) "$passed" "$failed" "$log" "$(grep -v '^passed  ' "$log")"
