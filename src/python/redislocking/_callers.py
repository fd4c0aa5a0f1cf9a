"""How a thread and a task take a lock."""

import asyncio
import threading
from collections.abc import Coroutine
from concurrent import futures
from concurrent.futures import Future
from dataclasses import replace
from typing import Any

from ._acquisition import Acquisition, Stay
from ._errors import LockUnavailableError, log
from ._lease import Lease
from ._rooms import Ticket
from ._service import Service
from ._terms import Terms
from ._threads import NoThreadError, Stop, finish_in_thread, in_thread


class CallingThread:
    def __init__(self, service: Service, terms: Terms) -> None:
        self._service = service
        self._terms = terms
        self._lease: Lease | None = None

    def run(self, steps: Coroutine[Any, Any, Lease]) -> Lease:
        """Runs a coroutine that awaits only the methods of this class, and so needs no event loop."""
        try:
            steps.send(None)
        except StopIteration as end:
            lease: Lease = end.value
            return lease
        except BaseException:  # After ^C just behind the grant, no block would ever end the renewals.
            if self._lease:
                self._lease._release()
            raise
        raise AssertionError("The coroutine was suspended.")

    async def wait(self, ticket: Ticket, seconds: float) -> None:
        futures.wait([ticket], min(seconds, threading.TIMEOUT_MAX))

    async def acquire(self, wait: float, stay: Stay) -> Lease:
        name = self._terms.name
        grant = Acquisition(self._service, replace(self._terms, wait=wait), stay, Stop()).run()
        self._lease = Lease(self._service, name, grant)
        try:
            self._lease._start()
        except NoThreadError:
            # The process is probably ending. Short work can still be done, and the clock reports a loss as always.
            log.warning("Lock %r will expire after its TTL because no thread can be started to renew it.", name)
        return self._lease


class CallingTask:
    def __init__(self, service: Service, terms: Terms) -> None:
        self._service = service
        self._terms = terms
        self._awaited: dict[Ticket, asyncio.Future[None]] = {}

    async def wait(self, ticket: Ticket, seconds: float) -> None:
        # Each wrapper stays with its ticket, so a long wait must not make one for each interval.
        self._awaited = {known: wrapper for known, wrapper in self._awaited.items() if not known.done()}
        if ticket not in self._awaited:
            self._awaited[ticket] = asyncio.wrap_future(ticket)
        await asyncio.wait([self._awaited[ticket]], timeout=min(seconds, threading.TIMEOUT_MAX))

    async def acquire(self, wait: float, stay: Stay) -> Lease:
        stop = Stop()
        acquisition = Acquisition(self._service, replace(self._terms, wait=wait), stay, stop)
        try:
            acquiring = in_thread(lambda: self._hold(acquisition))
            try:
                return await asyncio.wrap_future(acquiring)
            except asyncio.CancelledError:
                stop.set_result(None)
                await finish_in_thread(lambda: self._give_back(acquisition, acquiring))
                raise
        except NoThreadError as error:
            raise LockUnavailableError(f"Lock {self._terms.name!r} is unavailable: {error}.") from None

    def _hold(self, acquisition: Acquisition) -> Lease:
        lease = Lease(self._service, self._terms.name, acquisition.run())
        try:
            lease._start()
        except NoThreadError:  # Only that thread would tell the task of a loss.
            acquisition.withdraw(self._service.timeout)
            raise
        return lease

    def _give_back(self, acquisition: Acquisition, acquiring: Future[Lease]) -> None:
        if acquiring.exception() is None:
            acquiring.result()._end("the calling task was canceled")
            acquisition.withdraw(self._service.timeout)
