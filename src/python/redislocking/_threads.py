"""Threads whose results can be awaited with a timeout, together with a signal to stop."""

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


def in_thread(work: Callable[[], T], *, daemon: bool = True) -> Future[T]:
    """Starts the work on a new thread. A pool could be full, and would then delay a renewal."""
    result: Future[T] = Future()
    result.set_running_or_notify_cancel()

    def run() -> None:
        try:
            result.set_result(work())
        except BaseException as error:
            result.set_exception(error)

    threading.Thread(target=run, name="redislocking", daemon=daemon).start()
    return result


def sleep(seconds: float, stop: Stop) -> None:
    if futures.wait([stop], max(seconds, 0)).done:
        raise StoppedError
