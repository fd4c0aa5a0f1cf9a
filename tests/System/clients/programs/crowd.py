"""Holds a lock while many threads or tasks wait: crowd.py python|asyncio URL NAMES COUNT. See ../test_waiters.py."""

import asyncio
import math
import os
import sys
import threading
import traceback
import uuid

from redislocking import LockClient

kind, holder_url, pattern, count = sys.argv[1:]
names = [pattern.replace("#", str(number)) for number in range(int(count))]
client = LockClient(timeout=30)


def fail() -> None:
    traceback.print_exc()
    os._exit(1)


def wait_in_thread(name: str) -> None:
    with client.lock(name, wait=math.inf):
        sys.stderr.write(f"got {name}\n")


async def wait_in_task(name: str) -> None:
    try:
        async with client.lock(name, wait=math.inf):
            sys.stderr.write(f"got {name}\n")
    except Exception:
        fail()


async def main() -> None:
    async with LockClient(holder_url).lock(str(uuid.uuid4()), ttl=15) as lease:
        tasks = [asyncio.create_task(wait_in_task(name)) for name in names if kind == "asyncio"]
        for name in [] if tasks else names:
            threading.Thread(target=wait_in_thread, args=[name], daemon=True).start()
        print("held", lease.token, flush=True)
        await asyncio.to_thread(sys.stdin.readline)
        assert not tasks or threading.active_count() < 1000, "A task that waits for its turn needs no thread."

    # A free lock is still granted, and the waiters can be cancelled.
    async with client.lock(str(uuid.uuid4())):
        for task in reversed(tasks):
            task.cancel()
        await asyncio.gather(*tasks, return_exceptions=True)


threading.excepthook = lambda _: fail()
asyncio.run(main())
