/*
 * The record of an idempotency key. N requests have the same key. Each takes the lock and begins in one call, or in two as older
 * processes, Clusters and waiters do. It runs unless it finds an answer, stores its own, and releases the lock.
 *
 * The lock may expire at any moment. The answer to the one call may be lost, and the request then asks for a new token. A request may
 * stop after any step, which also stands for a call that arrives after its caller has given up.
 *
 * What is checked:
 *   a  all clients get the same answer
 *   b  a request that still has its lock can store its answer
 *
 * Each of these takes one rule away; run.sh shows that the check then fails.
 *   BEGINS_WHEN_REFUSED  the one call begins the record although the lock is held
 *   TRUSTS_OLD_READ      a waiter relies on the record that it has read when it was refused
 *   KEEPS_ANY_TOKEN      an answer is stored although a later request has begun
 */
#ifndef N
#define N 3
#endif

byte holder, counter;
byte record_token, record_answer;
byte first_answer;

inline take() {
  holder = me;
  counter++;
  token = counter
}

inline begin(with) {
  record_token = (record_answer == 0 && record_token < with -> with : record_token);
  found = record_answer;
  may_run = (found == 0 && record_token == with)
}

inline deliver(answer) {
  assert(first_answer == 0 || first_answer == answer);
  first_answer = answer
}

active [N] proctype Request() {
  byte me = _pid + 1, token, found;
  bool may_run;

  if
  :: atomic { holder == 0 -> take(); begin(token) };
     if
     :: skip
     :: atomic { holder == me -> take() }; atomic { begin(token) }
     fi
  :: atomic { holder == 0 -> take() }; atomic { begin(token) }
  :: atomic {
       holder != 0 ->
#ifdef BEGINS_WHEN_REFUSED
       counter++;
       begin(counter);
#endif
       found = record_answer;
       may_run = false
     };
     if
     :: skip
     :: atomic { holder == 0 -> take() };
#ifdef TRUSTS_OLD_READ
        may_run = (found == 0)
#else
        atomic { begin(token) }
#endif
     fi
  fi;

  atomic {
    if
    :: found != 0 -> deliver(found)
#ifdef KEEPS_ANY_TOKEN
    :: may_run ->
#else
    :: may_run && record_token <= token ->
#endif
       record_token = token;
       record_answer = me;
       deliver(me)
    :: else -> assert(holder != me)
    fi
  };
  holder = (holder == me -> 0 : holder)
}

active proctype Expiry() {
end:
  do
  :: atomic { holder != 0 -> holder = 0 }
  od
}
