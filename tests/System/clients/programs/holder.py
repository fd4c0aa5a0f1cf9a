"""The holder for the Python client: holder.py python|asyncio REQUEST. See ../holders.py."""

import asyncio
import ctypes
import json
import select
import signal
import sys
import time
import traceback

import redislocking
from redislocking import Lease, Lock, LockClient

EXIT_CODES: dict[type[BaseException], int] = {
    redislocking.LockUsageError: 64,
    redislocking.LockUnavailableError: 69,
    redislocking.LockConflictError: 75,
    redislocking.LockLostError: 76,
    KeyboardInterrupt: 143,
    asyncio.CancelledError: 143,
}


def shift_wall_clock(seconds: float) -> None:
    now = time.time
    time.time = lambda: now() + seconds


def take_last_step(lease: Lease) -> None:
    step, _, seconds = sys.stdin.readline().strip().partition(" ")
    if step == "fail":
        raise RuntimeError("The work failed.")
    if step == "exit":
        sys.exit(0)
    if step == "block":
        time.sleep(int(seconds))
    if step == "suspend":
        shift_wall_clock(3600)
    if step == "set-back-and-freeze":
        shift_wall_clock(-3600)
    if step.endswith("freeze"):
        ctypes.PyDLL(None).sleep(int(seconds))  # This keeps the interpreter's lock, so no other thread runs.
    print(f"{lease} is held: {lease.is_held}", file=sys.stderr)


def has_input() -> bool:
    return bool(select.select([sys.stdin], [], [], 0)[0])


def hold(lock: Lock) -> None:
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    with lock as lease:
        print("held", lease.token, flush=True)
        while not has_input():
            lease.sleep(0.05)
        take_last_step(lease)


async def hold_async(lock: Lock) -> None:
    task, loop, is_told = asyncio.current_task(), asyncio.get_running_loop(), asyncio.Event()
    assert task
    loop.add_signal_handler(signal.SIGTERM, task.cancel)
    async with lock as lease:
        print("held", lease.token, flush=True)
        loop.add_reader(sys.stdin, is_told.set)
        await is_told.wait()
        loop.remove_reader(sys.stdin)
        take_last_step(lease)


try:
    requested = LockClient().lock(**json.loads(sys.argv[2]))
    if sys.argv[1] == "asyncio":
        asyncio.run(hold_async(requested))
    else:
        hold(requested)
except tuple(EXIT_CODES) as error:
    traceback.print_exc()
    sys.exit(EXIT_CODES[type(error)])
