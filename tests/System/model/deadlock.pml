/*
 * The choice of a deadlock's victim. N flows, each in a process of its own, hold one lock each and want that of the next
 * flow. So there is a cycle exactly while all of them wait. Each waits WAITS times, and a wait may time out at any moment.
 *
 * A search has three steps, between which anything may happen: the process describes its wait; one script stores the
 * report and reads the others; the process ends its wait if it is the victim. A report may stay long after its wait, or
 * vanish, as after a failover. A process knows Redis' clock only up to one tick.
 *
 * Each wait has a rank, which stands for "quick", "try" and "due". The victim has the highest rank, and then is the youngest.
 * It may be ended at any later time, which covers quick and late victims.
 *
 * What is checked:
 *   a  the waits that a victim has seen were a cycle at one moment
 *   b  no cycle has two victims
 *   c  a cycle whose reports are all fresh has a victim
 *
 * Each of these takes one rule away; run.sh shows that the check then fails.
 *   TRUSTS_OLD_REPORTS   a report counts although it was confirmed before the youngest wait began
 *   CONFIRMED_BY_SCRIPT  a report counts as confirmed when it is stored, and not when it was written
 *   AGE_CHANGES          the beginning of a wait is estimated again for each report
 *   TIES_LOSE_BOTH       of two waits of the same age, each takes itself for the younger one
 *   TIES_WIN_BOTH        each takes itself for the older one
 *   RANK_CHANGES         the rank of a wait is computed again for each report
 */
#ifndef N
#define N 2
#endif
#ifndef WAITS
#define WAITS 2
#endif
#define LAST (N * WAITS + 1)

#if defined(TIES_LOSE_BOTH)
#define OLDER(a, b) (report[a].since <= report[b].since)
#elif defined(TIES_WIN_BOTH)
#define OLDER(a, b) (report[a].since < report[b].since)
#else
#define OLDER(a, b) (report[a].since < report[b].since || (report[a].since == report[b].since && a < b))
#endif

#ifdef TRUSTS_OLD_REPORTS
#define COUNTS(a, b) (report[a].since > 0)
#else
#define COUNTS(a, b) (report[a].confirmed >= report[b].since)
#endif

/* With two flows, the flow 2 % N is the first one again. */
#define ALL(is, b) (is(0, b) && is(1, b) && is(2 % N, b))
#define COEXIST (ALL(COUNTS, 0) && ALL(COUNTS, 1) && ALL(COUNTS, 2 % N) && ALL(REPORTED, 0))
#define REPORTED(a, unused) (report[a].since > 0)
#define BY_AGE(a, b) (a == b || OLDER(a, b))
#define BY_RANK(a, b) (report[a].rank < report[b].rank || (report[a].rank == report[b].rank && BY_AGE(a, b)))
#define IS_LAST(b) ALL(BY_RANK, b)
#define IS_VICTIM(b) (COEXIST && IS_LAST(b))
#define WAITING(a, unused) (began[a] > 0)
#define FRESH(a, unused) (began[a] > 0 && report[a].number == number[a] && report[a].confirmed == LAST)

/* A cycle is identified by the numbers of its waits. */
#define CYCLE(x, y, z) (1 + x + 2 * y + 4 * z)

typedef Report { byte number, since, confirmed; bit rank }

Report report[N];
byte number[N], began[N];
byte clock;
bool existed[9], has_victim[9];

inline estimate() {
  if
  :: since = began[_pid]
  :: since = began[_pid] + 1
  fi
}

inline choose_rank() {
  if
  :: rank = 0
  :: _pid == N - 1 -> rank = 1 /* One flow with two ranks is enough to reverse the order of age. */
  fi
}

inline clear(r) { r.number = 0; r.since = 0; r.confirmed = 0; r.rank = 0 }

inline end_wait() { began[_pid] = 0; number[_pid]++; since = 0; rank = 0; seen = 0 }

active [N] proctype flow() {
  Report sent;
  byte since, seen;
  bit rank;
end:
  do
  :: atomic { began[_pid] == 0 && number[_pid] < WAITS && clock < LAST - 1 ->
       clock++;
       began[_pid] = clock;
       estimate();
       choose_rank();
       if
       :: ALL(WAITING, 0) -> existed[CYCLE(number[0], number[1], number[2 % N])] = true
       :: else
       fi }
  :: atomic { began[_pid] > 0 -> end_wait() }
  :: atomic { began[_pid] > 0 && sent.since == 0 && seen == 0 ->
#ifdef AGE_CHANGES
       estimate();
#endif
#ifdef RANK_CHANGES
       choose_rank();
#endif
       sent.rank = rank;
       sent.number = number[_pid];
       sent.since = since;
       sent.confirmed = clock }
  :: atomic { sent.since > 0 ->
#ifdef CONFIRMED_BY_SCRIPT
       sent.confirmed = clock;
#endif
       report[_pid].number = sent.number;
       report[_pid].rank = sent.rank;
       report[_pid].since = sent.since;
       report[_pid].confirmed = sent.confirmed;
       if
       :: sent.number == number[_pid] && IS_VICTIM(_pid) -> seen = CYCLE(report[0].number, report[1].number, report[2 % N].number)
       :: else
       fi;
       clear(sent);
       assert(!ALL(FRESH, 0) || (COEXIST && (IS_LAST(0) || IS_LAST(1) || IS_LAST(2 % N)))) }
  :: atomic { seen > 0 ->
       assert(existed[seen]);
       assert(!has_victim[seen]);
       has_victim[seen] = true;
       end_wait() }
  :: atomic { report[_pid].since > 0 -> clear(report[_pid]) }
  :: atomic { clock < LAST -> clock++ }
  od
}
