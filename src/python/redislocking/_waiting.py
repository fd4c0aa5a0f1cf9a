"""Decides when a caller may send its requests, so that any number of callers can wait.

The first callers wait in the service. If too many wait for one lock, the others wait here for their turn. If too many
wait for different locks, the others take turns at short waits in the service. A request without a wait would never get
a lock that passes from one waiter to the next.
"""

import math
import time
from typing import Protocol

from . import _rooms
from ._acquisition import Stay
from ._errors import LockConflictError, LockUnavailableError
from ._lease import Lease
from ._rooms import Ticket
from ._service import Service
from ._terms import Terms

_LONG_STAY = Stay(math.inf, is_over=_rooms.turns.is_used)

# Shorter turns would need more requests, which compete with renewals for the interpreter.
_SHORT_STAY = Stay(2.0, is_over=lambda: True)

# For each address, when an attempt last got an answer.
_last_answers: dict[str, float] = {}


class Caller(Protocol):
    """A thread or a task. The methods of a thread block it, and never suspend."""

    async def wait(self, ticket: Ticket, seconds: float) -> None:
        """Returns when the ticket is completed, or after the time."""

    async def acquire(self, wait: float, stay: Stay) -> Lease: ...


class Wait:
    def __init__(self, service: Service, terms: Terms, caller: Caller) -> None:
        self._service = service
        self._name = terms.name
        self._caller = caller
        self._deadline = time.monotonic() + terms.wait
        # Threads have their own rooms, because a thread may block the event loop of the tasks that are in front of it.
        self._room_key = (service.url, type(caller))

    async def run(self) -> Lease:
        if self._left() > 0:
            with _rooms.waits_by_lock.enter((self._service.url, self._name)) as turn:
                if await self._is_admitted(turn) and (lease := await self._wait_in_service()):
                    return lease
        return await self._attempt()

    async def _wait_in_service(self) -> Lease | None:
        """Returns None if the time has passed outside of the service. After a long stay, the others come first."""
        may_stay = True
        while self._left() > 0:
            try:
                with _rooms.waits.enter() as place:
                    if may_stay and place.done():
                        may_stay = False
                        return await self._caller.acquire(self._left(), _LONG_STAY)
                may_stay = True
                with _rooms.turns.enter(type(self._caller)) as turn:
                    if await self._is_admitted(turn):
                        return await self._caller.acquire(self._left(), _SHORT_STAY)
            except LockConflictError:
                if self._left() <= 0:
                    raise
        return None

    async def _is_admitted(self, ticket: Ticket) -> bool:
        while not ticket.done() and self._left() > 0:
            await self._caller.wait(ticket, self._left())
        return ticket.done()

    async def _attempt(self) -> Lease:
        """Asks without a wait. The caller waits for earlier attempts for as long as they get answers."""
        url = self._service.url
        with _rooms.attempts.enter(self._room_key) as ticket:
            began = time.monotonic()
            while not ticket.done():
                left = max(began, _last_answers.get(url, began)) + self._service.timeout - time.monotonic()
                if left <= 0:
                    raise LockUnavailableError(f"Lock {self._name!r} is unavailable: {url} is not responding.")
                await self._caller.wait(ticket, left)
            try:
                lease = await self._caller.acquire(0, _SHORT_STAY)
            except LockConflictError:
                _last_answers[url] = time.monotonic()
                raise
            _last_answers[url] = time.monotonic()
            return lease

    def _left(self) -> float:
        return max(self._deadline - time.monotonic(), 0)
