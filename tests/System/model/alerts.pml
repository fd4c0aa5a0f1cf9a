/*
 * Keep-alives and alerts (docs/contributing/protocol.md): process 0 waits for a mutex, and makes no call unless it has a reason.
 *
 * handoff.pml shows that asks are safe at any time. This model shows that they come in time, without the calls that a quiet
 * waiter makes every few seconds. Messages arrive, before or after the answer to a stay. Processes 1 and 2 may be of an older
 * release, and may stop at any point, because the clock does not wait for them.
 *
 * What is checked:
 *   d  no time passes while process 0 waits and the lock is free or its own     the assert at every tick
 *
 * Each of these takes one rule away; run.sh shows that the check then fails.
 *   NO_ALERT                 a hand-off tells only the head
 *   TRUSTS_OLDER             a place expects an alert from a holder of an older release
 *   ANSWER_BEATS_ALERT       the answer to a stay replaces an alert that came before it
 *   SILENT_JOIN_IN_FRONT     the head is not told that another place is now in front of it
 *   SILENT_DETACH            waiters are not told of a detached lease, which may end sooner
 *   IGNORES_MARK             a place stays behind a holder that lacks the mark
 *   IGNORES_LEASE_END        a place does not ask when the holder's lease ends
 */
#define CLAIM  2 /* ticks */
#define TTL    5
#define NEVER  9
#define NOBODY 3
#define MIN(a, b) ((a) < (b) -> (a) : (b))

/* Redis. */
byte lock = NOBODY;
byte ttl;
bit  mark;
bit  detached;
chan queue = [3] of { byte };
bit  wants_alert;                            /* the place of process 0 */
bit  alerted, told;                          /* messages on their way to it */

bit  older[3];
#define SENDS_ALERTS (!older[lock] && !detached)

/* Process 0. */
bit  waits;
byte due = NEVER;                            /* ticks until its next stay */
byte answer;                                 /* of a stay that has run: the ticks that it may be quiet */
bit  alerted_meanwhile;

byte head;

inline alert(by, all) {
  if
  :: !older[by] && queue ?? [0] && (wants_alert || all) -> wants_alert = 0; alerted = 1
  :: else
  fi
}

inline hand_off(by) {
  lock = NOBODY; ttl = 0; mark = 0; detached = 0;
  if
  :: len(queue) > 0 ->
       queue ? head;
       lock = head; ttl = CLAIM; mark = (len(queue) > 0);
       told = (head == 0 -> 1 : told);
       head = 0;
#ifndef NO_ALERT
       alert(by, false)
#endif
  :: else
  fi
}

/* What ask.lua does after it has found the place. */
inline ask(me) {
  if
  :: lock == NOBODY -> hand_off(me)
  :: else -> mark = 1
  fi
}

inline ask_as_watched() {
  wants_alert = 0;
  ask(0);
  if
  :: lock == 0 -> waits = 0; due = NEVER; ttl = TTL
  :: else -> due = 1
  fi
}

#ifdef IGNORES_MARK
#define MUST_ASK (lock == NOBODY || lock == 0)
#else
#define MUST_ASK (lock == NOBODY || lock == 0 || !mark)
#endif

active proctype watched() {
  d_step { waits = 1; queue ! 0; ask_as_watched() };
  do
  :: d_step { waits && due == 0 && answer == 0 ->
       if
       :: MUST_ASK -> ask_as_watched()
       :: else ->                                              /* places.lua */
#ifdef TRUSTS_OLDER
            wants_alert = !(queue ? [0]);
#else
            wants_alert = (!(queue ? [0]) && SENDS_ALERTS);
#endif
            answer = (queue ? [0] || wants_alert -> NEVER : CLAIM);
#ifndef IGNORES_LEASE_END
            answer = MIN(answer, ttl);
#endif
            due = NEVER
       fi
     }
  :: d_step { answer > 0 ->
#ifdef ANSWER_BEATS_ALERT
       alerted_meanwhile = 0;
#endif
       due = (alerted_meanwhile -> MIN(answer, CLAIM) : answer);
       answer = 0; alerted_meanwhile = 0
     }
  :: d_step { alerted ->
       alerted = 0;
       if
       :: answer > 0 -> alerted_meanwhile = 1
       :: else -> due = MIN(due, CLAIM)
       fi
     }
  :: d_step { told && waits -> told = 0; ask_as_watched() }
  :: !waits -> break
  od
}

#define IS_QUEUED (queue ?? [eval(me)])

proctype competitor(byte me) {
  byte behind;
  bit holds;
end:
  do
  :: d_step { lock == NOBODY && !IS_QUEUED -> lock = me; ttl = TTL; holds = 1 }      /* acquire.lua never looks at the queue */
  :: d_step { lock != me && !IS_QUEUED -> holds = 0; queue ! me; ask(me) }
  :: d_step { lock != me && !IS_QUEUED && !older[me] ->                              /* in front, after a missed turn */
#ifndef SILENT_JOIN_IN_FRONT
       alert(me, true);
#endif
       holds = 0;
       behind = len(queue);
       queue ! me;
       do
       :: behind > 0 -> queue ? head; queue ! head; behind--
       :: else -> break
       od;
       head = 0;
       ask(me)
     }
  :: d_step { IS_QUEUED -> ask(me) }
  :: d_step { IS_QUEUED -> queue ?? eval(me) }
  :: d_step { lock == me -> ttl = TTL; holds = 1 }                                   /* it takes its claim, or renews */
  :: d_step { lock == me && holds && !detached && !older[me] ->
       detached = 1; ttl = CLAIM;
#ifndef SILENT_DETACH
       alert(me, true)
#endif
     }
  :: d_step { lock == me && holds ->
       holds = 0;
       if
       :: !mark -> lock = NOBODY; ttl = 0; detached = 0
       :: mark && detached -> behind = older[me]; older[me] = 1; hand_off(me); older[me] = behind; behind = 0
       :: else -> hand_off(me)
       fi
     }
  od
}

#define overslept (waits && (lock == NOBODY || lock == 0))

active proctype clock() {
  if :: older[1] = 1 :: skip fi;
  if :: older[2] = 1 :: skip fi;
  run competitor(1);
  run competitor(2);
end:
  do
  :: d_step { waits && due > 0 && answer == 0 && !alerted && !told ->
       assert(!overslept);                                                                            /* (d) */
       due = (due == NEVER -> NEVER : due - 1);
       if
       :: ttl > 1 -> ttl--
       :: else -> lock = NOBODY; ttl = 0; mark = 0; detached = 0
       fi
     }
  od
}
