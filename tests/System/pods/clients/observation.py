"""Runs clients beside a disturbance, and judges what they have seen. ../clients.sh is the other side."""

import collections
import os
import select
import sys
import threading
import time
from collections.abc import Callable, Mapping

# It is below the time for which a forgotten lock or request blocks a client, and above that of a failover.
RECOVERY = 20
LONGEST_DISTURBANCE = 600

stopping = threading.Event()
_gate = threading.Lock()
_counts: collections.Counter[str] = collections.Counter()
_rounds: collections.Counter[str] = collections.Counter()
_last_failures: dict[str, str] = {}
_faults: list[str] = []


def count(what: str) -> None:
    with _gate:
        _counts[what] += 1


def fault(what: str) -> None:
    _faults.append(f"{time.strftime('%T')} {threading.current_thread().name}: {what}")


def failure(what: str) -> None:
    """Notes a failed request, which only an outage excuses."""
    _last_failures[threading.current_thread().name] = what
    if sys.argv[2] == "strict":
        fault(what)
    else:
        count(what)


def observe(clients: Mapping[str, Callable[[], bool]]) -> None:
    """Repeats the round of each client until the input ends. A round returns whether it has succeeded."""
    threads = [threading.Thread(target=_repeat, args=[step], name=name, daemon=True) for name, step in clients.items()]
    for thread in threads:
        thread.start()
    _await_rounds(clients)
    if not _faults:
        print("at work", flush=True)
        if not select.select([sys.stdin], [], [], LONGEST_DISTURBANCE)[0]:
            fault("The disturbance has not ended.")
        _await_rounds(clients)

    stopping.set()
    end = time.monotonic() + RECOVERY
    for thread in threads:
        thread.join(0 if _faults else max(0, end - time.monotonic()))
    print(*_faults[:12], f"{len(_faults)} faults; {dict(sorted(_counts.items()))}", sep="\n", flush=True)
    os._exit(1 if _faults else 0)


def _repeat(step: Callable[[], bool]) -> None:
    try:
        while not stopping.is_set():
            if step():
                with _gate:
                    _rounds[threading.current_thread().name] += 1
    except Exception as error:
        fault(repr(error))


def _await_rounds(clients: Mapping[str, object]) -> None:
    # The first of the two rounds may have begun earlier.
    goals = {name: _rounds[name] + 2 for name in clients}
    end = time.monotonic() + RECOVERY
    while (late := [name for name in clients if _rounds[name] < goals[name]]) and time.monotonic() < end:
        time.sleep(0.1)
    for name in late:
        fault(f"{name} has not got on for {RECOVERY} s. Its last failure: {_last_failures.get(name)}")
