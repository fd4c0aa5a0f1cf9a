"""The blocks `with` and `async with`. Both use the same threads, so a busy event loop delays no renewal."""

import asyncio
import contextlib
import sys
import threading
from concurrent.futures import Future
from types import TracebackType

from ._acquisition import Acquisition
from ._errors import LockLostError, LockUsageError
from ._lease import Lease
from ._service import Service
from ._terms import Terms
from ._threads import Stop, in_thread


class Lock:
    """Holds a lock for one `with` or `async with` block. LockClient.lock creates it."""

    _lease: Lease
    _interruption: "_Interruption"

    def __init__(self, service: Service, terms: Terms) -> None:
        self._service = service
        self._terms = terms
        self._entered = threading.Lock()

    def __enter__(self) -> Lease:
        self._enter_once()
        return self._acquire(Stop())

    def __exit__(
        self, kind: type[BaseException] | None, error: BaseException | None, traceback: TracebackType | None
    ) -> None:
        _raise_loss(self._lease._release(), error)

    async def __aenter__(self) -> Lease:
        self._enter_once()
        stop = Stop()
        acquiring = in_thread(lambda: self._acquire(stop))
        try:
            lease = await asyncio.wrap_future(acquiring)
        except asyncio.CancelledError:
            stop.set_result(None)
            # This thread is no daemon, so it finishes after a second cancellation too.
            await asyncio.wrap_future(in_thread(lambda: _give_back(acquiring), daemon=False))
            raise
        self._interruption = _Interruption(lease)
        return lease

    async def __aexit__(
        self, kind: type[BaseException] | None, error: BaseException | None, traceback: TracebackType | None
    ) -> None:
        is_own_cancellation = self._interruption.end() and isinstance(error, asyncio.CancelledError)
        loss = await asyncio.wrap_future(in_thread(self._lease._release, daemon=False))
        _raise_loss(loss, None if is_own_cancellation else error)

    def _enter_once(self) -> None:
        # A second block would overwrite the lease of the first.
        if not self._entered.acquire(blocking=False):
            raise LockUsageError("This object has already been used. Call client.lock(...) for each block.")

    def _acquire(self, stop: Stop) -> Lease:
        grant = Acquisition(self._service, self._terms, stop).run()
        self._lease = Lease(self._service, self._terms.name, grant)
        try:
            self._lease._start()
        except BaseException:  # After ^C in this moment, no block would ever end the renewals.
            self._lease._release()
            raise
        return self._lease


class _Interruption:
    """Cancels the current task when its lease is lost, as asyncio.timeout does when its time is over."""

    def __init__(self, lease: Lease) -> None:
        self._loop = asyncio.get_running_loop()
        self._task = asyncio.current_task()
        self._has_cancelled = False
        if sys.version_info >= (3, 11) and self._task:
            self._earlier_requests = self._task.cancelling()
        lease._on_end(self._schedule)

    def end(self) -> bool:
        """Returns whether the loss, and nothing else, has cancelled the task."""
        task, self._task = self._task, None
        if sys.version_info >= (3, 11) and task and self._has_cancelled:
            return task.uncancel() <= self._earlier_requests
        return self._has_cancelled

    def _schedule(self) -> None:
        with contextlib.suppress(RuntimeError):  # The loop is closed.
            self._loop.call_soon_threadsafe(self._cancel)

    def _cancel(self) -> None:
        if self._task:
            self._has_cancelled = self._task.cancel()


def _give_back(acquiring: Future[Lease]) -> None:
    if acquiring.exception() is None:
        acquiring.result()._release()


def _raise_loss(loss: LockLostError | None, error: BaseException | None) -> None:
    """A loss takes precedence over an error of the block, and over sys.exit(0). A cancellation goes on."""
    if loss and not isinstance(error, LockLostError | KeyboardInterrupt | asyncio.CancelledError | GeneratorExit):
        raise loss
