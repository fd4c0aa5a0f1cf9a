#!/usr/bin/env bash
# Checks the models of the protocols with spin: handoff.pml of the mutex's wait and hand-off, alerts.pml of quiet waiters,
# quorum.pml of the mutex on several servers, deadlock.pml of the choice of a victim, answers.pml of idempotent requests. Each
# model must hold as it is, and must fail if any one rule is taken away.
#
# "tests/run.sh models" starts this, and counts its lines. The argument says how many things may go wrong in one hand-off.
set -uo pipefail
cd "$(dirname "$0")" || exit 1

models=$PWD
faults=${1:-1}
failed=0
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

# One line for each check; the output of a check that failed follows it.
pass() {
  printf 'passed  %s\n' "$1"
}

fail() {
  failed=$((failed + 1))
  printf 'FAILED  %s\n' "$1"
  [ -z "${2:-}" ] || tail -n 25 "$2"
}

# check <rules> <how to compile the verifier> <how to run it>: leaves what it says in $work/log.
check() {
  local rules=$1 compile=$2 run=$3
  # shellcheck disable=SC2086 # Each is a list of options.
  (
    cd "$work" && rm -f pan* ./*.trail &&
      spin -a -DFAULTS="$faults" $rules "$models/$model.pml" && gcc -w -DMEMLIM=1900 $compile -o pan pan.c && ./pan -m1000000 $run
  ) >"$work/log" 2>&1
}

holds() {
  local what=$1 rules=$2 kind=${3:-safety}
  if [ "$kind" = liveness ]; then
    check "$rules" "-O1 -DNFAIR=4" "-a -f -w22"
  else
    check "$rules" "-O1 -DSAFETY -DNOCLAIM" "-w22"
  fi
  if grep -q 'errors: 0' "$work/log" && ! grep -qE 'Search not completed|max search depth too small' "$work/log"; then
    pass "$what ($(sed -nE 's/^ *([0-9.e+]+) states, stored.*/\1/p' "$work/log") states, $(sed -nE 's/.*elapsed time ([0-9.]+) seconds.*/\1/p' "$work/log") s)"
  else
    fail "$what" "$work/log"
  fi
}

# The property whose violation was found, by the text of its assertion.
broken_property() {
  case $(sed -nE 's/^pan:1: //p' "$work/log") in
    *'acceptance cycle'*) echo b ;;
    *'waits&&'*) echo d ;;
    *'first_answer'*) echo a ;;
    *'(holder!=me)'*) echo b ;;
    *'existed['*) echo a ;;
    *'has_victim['*) echo b ;;
    *'began['*) echo c ;;
    *'ttl>=left'* | *'!('*'phase['*) echo a ;;
    *'token>newest'*) echo c ;;
    *'token[c]>'* | *'given&'*) echo b ;;
    *'forgiven['*) echo c ;;
    *'phase['*'==1'*) echo d ;;
  esac
}

is_caught() {
  local rule=$1 expected=$2 rules=$3 kind=${4:-safety}
  if [ "$kind" = liveness ]; then
    check "-D$rule $rules" "-O0 -DNFAIR=4" "-a -f -w20"
  else
    check "-D$rule -DSCRATCH= $rules" "-O0 -DSAFETY -DNOCLAIM -DBFS" "-w20"   # breadth first: the shortest way to break it
  fi
  local found
  found=$(broken_property)
  if [ "$found" = "$expected" ]; then
    pass "$rule violates property ($found), $(sed -nE 's/.*at depth ([0-9]+).*/in \1 steps/p' "$work/log" | head -n 1)"
  else
    fail "$rule should violate property ($expected), but violates (${found:-none})" "$work/log"
  fi
}

model=handoff
holds "one holder at a time, and nothing left behind" ""
holds "the same with a TTL shorter than the handoff window" "-DTTL=1"
holds "fencing tokens increase, even after a flush" "-DTOKENS -DTTL=2"
holds "every waiter eventually acquires the lock" "-DLIVENESS" liveness

is_caught NO_COMPARE_ON_RELEASE a ""
is_caught RENEWAL_RECREATES d ""
is_caught REASK_READDS d ""
is_caught BEGINS_ON_MESSAGE a ""
is_caught COUNT_FROM_ANSWER a ""
is_caught LEAVE_DROPS_GRANT d ""
is_caught LATE_ANSWER_DROPPED d ""
is_caught LOST_ID_NOT_SWEPT d ""
is_caught PLAIN_COUNTER c "-DTOKENS -DTTL=2"
is_caught NO_PROMOTION b "-DLIVENESS" liveness

model=alerts
holds "a quiet waiter never misses a wakeup, even with processes of earlier versions" ""

is_caught NO_ALERT d ""
is_caught TRUSTS_OLDER d ""
is_caught ANSWER_BEATS_ALERT d ""
is_caught SILENT_JOIN_IN_FRONT d ""
is_caught SILENT_DETACH d ""
is_caught IGNORES_MARK d ""
is_caught IGNORES_LEASE_END d ""

model=quorum
holds "a quorum has one holder at a time, and its tokens increase across two restarts with data loss" "-DRESTARTS=2"
holds "the same with three clients, and one restart" "-DCLIENTS=3"
holds "the same with five servers, and one restart" "-DN=5 -DMOST=1"
holds "quorum tokens increase when the clocks fail" "-DCLOCKS_FAIL -DRESTARTS=0"
holds "nothing is left behind on five servers" "-DN=5 -DLEFTOVERS"

is_caught WRITES_TO_FEWER b ""
is_caught NO_OWNER_CHECK b "-DCLOCKS_FAIL -DRESTARTS=0"
is_caught COUNTS_NOT_BELOW b "-DCLOCKS_FAIL -DRESTARTS=0"
is_caught GRANT_AFTER_DEADLINE a ""
is_caught RENEWED_BY_FEWER a ""
is_caught NO_HOLD_OFF a ""
is_caught UNSEEN_RESTART a ""
is_caught NO_TAKE_OVER b ""
is_caught READS_TOO_EARLY b ""
is_caught READS_JOINING b "-DRESTARTS=2"
is_caught STALE_ADMISSION b "-DRESTARTS=2"
is_caught RELEASES_WHERE_GRANTED c "-DLEFTOVERS"

model=deadlock
holds "a deadlock has exactly one victim, and there is no victim without a deadlock" ""
holds "the same with three flows" "-DN=3 -DWAITS=1"

is_caught TRUSTS_OLD_REPORTS a ""
is_caught CONFIRMED_BY_SCRIPT a ""
is_caught AGE_CHANGES b ""
is_caught TIES_LOSE_BOTH b ""
is_caught TIES_WIN_BOTH c ""
is_caught RANK_CHANGES b ""

model=answers
holds "an idempotency key has one response, and its holder can store it" ""

is_caught BEGINS_WHEN_REFUSED b ""
is_caught TRUSTS_OLD_READ a ""
is_caught KEEPS_ANY_TOKEN a ""

[ "$failed" -eq 0 ]
