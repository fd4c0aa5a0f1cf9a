"""The blocks `with` and `async with`. Both use the same threads, so a busy event loop delays no renewal."""

import asyncio
import contextlib
import threading
from collections.abc import Callable
from types import TracebackType

from ._callers import CallingTask, CallingThread
from ._errors import LockLostError, LockUsageError
from ._lease import Lease
from ._service import Service
from ._terms import Terms
from ._threads import finish_in_thread
from ._waiting import Wait


class Lock:
    """A single-use lock, created by LockClient.lock. Use it in `with` or `async with`, or call acquire and release."""

    _interruption: "_Interruption"

    def __init__(self, service: Service, terms: Terms) -> None:
        self._service = service
        self._terms = terms
        self._entered = threading.Lock()
        self._released = threading.Lock()
        self._lease: Lease | None = None

    def acquire(self) -> Lease:
        """Acquires the lock, like entering a `with` block. The lease is renewed until release is called."""
        self._enter_once()
        caller = CallingThread(self._service, self._terms)
        self._lease = caller.run(Wait(self._service, self._terms, caller).run())
        return self._lease

    def release(self) -> None:
        """Releases the lock. Raises LockLostError if the lease was lost. Subsequent calls have no effect."""
        _raise_loss(self._release(), None)

    def __enter__(self) -> Lease:
        return self.acquire()

    def __exit__(
        self, kind: type[BaseException] | None, error: BaseException | None, traceback: TracebackType | None
    ) -> None:
        _raise_loss(self._release(), error)

    async def __aenter__(self) -> Lease:
        self._enter_once()
        self._lease = await Wait(self._service, self._terms, CallingTask(self._service, self._terms)).run()
        self._interruption = _Interruption(self._lease, self._released.locked)
        return self._lease

    async def __aexit__(
        self, kind: type[BaseException] | None, error: BaseException | None, traceback: TracebackType | None
    ) -> None:
        is_own_cancellation = self._interruption.end() and isinstance(error, asyncio.CancelledError)
        _raise_loss(await finish_in_thread(self._release), None if is_own_cancellation else error)

    def _enter_once(self) -> None:
        # A second block would overwrite the lease of the first.
        if not self._entered.acquire(blocking=False):
            raise LockUsageError("A Lock object can be used only once. Call client.lock(...) for each block.")

    def _release(self) -> LockLostError | None:
        if self._lease is None:
            raise LockUsageError("Cannot release the lock because this Lock object has not acquired it.")
        return self._lease._release() if self._released.acquire(blocking=False) else None


class _Interruption:
    """Cancels the current task when its lease is lost, as asyncio.timeout does when its time is over."""

    def __init__(self, lease: Lease, is_released: Callable[[], bool]) -> None:
        self._is_released = is_released
        self._loop = asyncio.get_running_loop()
        self._task = asyncio.current_task()
        self._has_cancelled = False
        if self._task:
            self._earlier_requests = self._task.cancelling()
        lease._on_end(self._schedule)

    def end(self) -> bool:
        """Returns whether the loss, and nothing else, has cancelled the task."""
        task, self._task = self._task, None
        if task and self._has_cancelled:
            return task.uncancel() <= self._earlier_requests
        return self._has_cancelled

    def _schedule(self) -> None:
        with contextlib.suppress(RuntimeError):  # The loop is closed.
            self._loop.call_soon_threadsafe(self._cancel)

    def _cancel(self) -> None:
        if self._task and not self._is_released():
            self._has_cancelled = self._task.cancel()


def _raise_loss(loss: LockLostError | None, error: BaseException | None) -> None:
    """A loss takes precedence over an error of the block, and over sys.exit(0). A cancellation goes on."""
    if loss and not isinstance(error, LockLostError | KeyboardInterrupt | asyncio.CancelledError | GeneratorExit):
        raise loss
