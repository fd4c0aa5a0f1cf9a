# shellcheck shell=bash
# Collects the counts and the failures of a run in the folder $results. They are files, because the targets run in several processes.

# What the caller wrote after "--", for the test runner.
options=()

# record TITLE PASSED FAILED SKIPPED [DETAILS]
record() {
  echo "$1: $2 passed, $3 failed, $4 skipped" >>"${results:?}/summary"
  [ "$3" -eq 0 ] || head -n 200 <<<"FAILED: $1"$'\n'"${5:-}" >>"$results/failures"
  return 0
}

# Prints the tests in xunit's last report of long-running tests: list_hung_tests LOG
list_hung_tests() {
  # A report has a line for each test. A gap or a repeated name starts the next report.
  awk -F ', Elapsed: ' 'sub(/.*\[Long Running Test\] /, "STILL RUNNING: ") {
      if (NR > last + 1 || index(report, $1)) report = ""
      report = report $0 "\n"
      last = NR
    }
    END { printf "%s", report }' "$1"
}

# Records the counts of a test runner, and fails it for a skip, a crash or an empty run: judge TITLE EXIT_CODE TOTAL PASSED FAILED LOG DETAILS
judge() {
  local title=$1 status=$2 total=$3 passed=$4 failed=$5 log=$6 details=$7 skipped=$(($3 - $4 - $5))
  echo "$passed passed, $failed failed, $skipped skipped"
  if [ "$status" -eq 124 ] || [ "$status" -eq 137 ]; then
    failed=$((failed + 1))
    details=$(printf '%s\n' "The test runner exceeded its time limit or was killed." "$(list_hung_tests "$log")" "$details" "$(tail -n 20 "$log")")
  # Options of the caller may select no test.
  elif [ "$failed" -eq 0 ] && { [ "$status" -ne 0 ] || [ $((total + ${#options[@]})) -eq 0 ]; }; then
    failed=1 details="The test runner exited with code $status after $total tests."$'\n'$(tail -n 50 "$log")
  fi
  if [ "$skipped" -gt 0 ] && ${skips_fail:-false}; then
    details="$skipped tests were skipped. A skipped test is treated as a failure."$'\n'$details
    failed=$((failed + skipped)) skipped=0
  fi
  record "$title" "$passed" "$failed" "$skipped" "$details"
}

# Adds up an attribute of the first such element in each file. A missing file counts as 0: sum_attribute ELEMENT ATTRIBUTE FILE...
sum_attribute() {
  local file sum=0 value
  for file in "${@:3}"; do
    value=$(LC_ALL=C grep -aso "<$1 [^>]*>" "$file" | sed -nE "1s/.* $2=\"([0-9]+)\".*/\1/p")
    sum=$((sum + ${value:-0}))
  done
  echo $sum
}

# Runs a program as one test: check_program TITLE FOLDER PROGRAM...
check_program() {
  local said failed=0
  said=$(cd "$2" && "${@:3}" 2>&1 </dev/null) || failed=1
  printf '\n== %s\n%s\n' "$1" "$said"
  record "$1" $((1 - failed)) $failed 0 "$said"
}

# Runs a program, and stops it after SECONDS or at TEST_DEADLINE, which is a Unix time. 0 means no limit: run_with_time_limit SECONDS PROGRAM...
run_with_time_limit() {
  local seconds=$1 remaining
  if [ -n "${TEST_DEADLINE:-}" ]; then
    remaining=$((TEST_DEADLINE - $(date +%s)))
    [ "$remaining" -gt 0 ] || remaining=1
    if [ "$seconds" -eq 0 ] || [ "$remaining" -lt "$seconds" ]; then seconds=$remaining; fi
  fi

  if [ "$seconds" -eq 0 ]; then
    "${@:2}"
  else
    # The interrupt lets the program stop its child processes. The exit code is 124, or 137 if the program had to be killed.
    timeout --foreground --verbose --signal=INT --kill-after=15 "$seconds" "${@:2}"
  fi
}

# Runs a command, and records its duration for the summary. After TEST_DEADLINE, it records a failure instead: measure TITLE COMMAND...
measure() {
  local began status
  began=$(date +%s)
  if [ -n "${TEST_DEADLINE:-}" ] && [ "$began" -ge "$TEST_DEADLINE" ]; then
    record "$1" 0 1 0 "The step was not started, because the deadline of the run had passed."
    return 1
  fi
  "${@:2}"
  status=$?
  echo "$1: $(($(date +%s) - began)) s, from $((began - ${started:?})) s" >>"$results/durations"
  return $status
}

# Copies the logs and the reports of the test runners, because $results is deleted on exit.
keep_logs() {
  local folder
  folder=artifacts/test-logs/$(date +%Y%m%d-%H%M%S)-$$
  mkdir -p "$folder" || return
  find "$results" -mindepth 1 -maxdepth 1 -regextype posix-extended -regex '.*(\.(log|xml|trx|txt)|/(summary|failures|durations))' \
    -exec cp -r -t "$folder" {} +
  echo "The logs of this run are in $folder."
}

# Prints the durations, one line for each run, then the failures once more, and then "N passed, N failed".
# Fails unless a test passed and none failed.
summarize() {
  touch "$results/summary" "$results/failures"
  if [ -e "$results/durations" ]; then printf '\n== Durations\n%s\n' "$(cat "$results/durations")"; fi
  printf '\n== Summary\n'
  cat "$results/summary"
  awk '/^FAILED: / { print "" } { print }' "$results/failures"
  # The names once more, because the details can be too long for a reader of the last lines.
  if [ -s "$results/failures" ]; then
    echo
    keep_logs
    grep -ashE '\[FAIL\]$' "$results"/*.log | head -n 30
    grep -aE '^(FAILED|STILL RUNNING): ' "$results/failures"
  fi
  awk '{ passed += $(NF - 5); failed += $(NF - 3) } END { print passed + 0 " passed, " failed + 0 " failed"; exit failed || !passed }' "$results/summary"
}
