"""Threads whose results can be awaited with a timeout, together with a signal to stop."""

import asyncio
import sys
import threading
from collections.abc import Callable
from concurrent import futures
from concurrent.futures import Future
from typing import TypeAlias, TypeVar

T = TypeVar("T")

# Completed when an operation must end. Unlike an Event, it can be awaited together with another future.
Stop: TypeAlias = Future[None]


class StoppedError(Exception):
    """The operation was told to stop."""


class NoThreadError(Exception):
    """The interpreter is ending, or the process has reached its limit of threads."""

    def __init__(self) -> None:
        super().__init__("no thread can be started")


def in_thread(work: Callable[[], T], *, daemon: bool = True) -> Future[T]:
    """Starts the work on a new thread. A pool could be full, and would then delay a renewal."""
    if sys.is_finalizing():  # Before Python 3.12, the start would never return.
        raise NoThreadError
    result: Future[T] = Future()
    result.set_running_or_notify_cancel()

    def run() -> None:
        try:
            result.set_result(work())
        except BaseException as error:
            result.set_exception(error)

    try:
        threading.Thread(target=run, name="redislocking", daemon=daemon).start()
    except RuntimeError:
        raise NoThreadError from None
    return result


async def finish_in_thread(cleanup: Callable[[], T]) -> T:
    """The cleanup is finished after a cancellation too. Without a thread, it blocks the event loop."""
    try:
        finishing = in_thread(cleanup, daemon=False)
    except NoThreadError:
        return cleanup()
    return await asyncio.wrap_future(finishing)


def sleep(seconds: float, stop: Stop) -> None:
    if futures.wait([stop], max(seconds, 0)).done:
        raise StoppedError
