"""Takes a lock, although any request or answer can be lost.

A request is open until the service has told its outcome. An open request is repeated with its Idempotency-Key, so a
grant whose answer was lost is found again, and is either used or released.
"""

import contextlib
import re
import time
import uuid
from dataclasses import dataclass, field, replace

from ._answer import Answer
from ._errors import LockConflictError, LockError, LockUnavailableError, LockUsageError, TransientError, log
from ._lease import Grant
from ._service import Service
from ._terms import Terms
from ._threads import Stop, sleep

# The wait of a new request while an earlier one is in progress, and the pause if the service allows no wait.
_SHORT_WAIT = 1.0

# The service takes a waiter out of the queue a moment after its connection has closed.
_WITHDRAWAL_PAUSE = 0.1


@dataclass(eq=False)
class _Request:
    wait: float
    key: str = field(default_factory=lambda: str(uuid.uuid4()), repr=False)
    began: float = field(default_factory=time.monotonic)
    grant: Grant | None = None


class Acquisition:
    def __init__(self, service: Service, terms: Terms, stop: Stop) -> None:
        self._service = service
        self._terms = terms
        self._stop = stop
        self._deadline = time.monotonic() + terms.wait
        self._open: list[_Request] = []

    def run(self) -> Grant:
        try:
            return self._repeat()
        except BaseException as error:
            # A failure has used up its time. A cancellation has not.
            self._withdraw(patience=0 if isinstance(error, LockError) else self._service.timeout)
            raise

    def _repeat(self) -> Grant:
        name = self._terms.name
        has_warned = False
        while True:
            failure: LockError
            try:
                if grant := self._attempt():
                    return grant
                failure = LockConflictError(f"Lock {name!r} is held by somebody else.")
                if self._left() <= 0 and not self._open:
                    raise failure
                pause = self._pause_after_conflict()
            except TransientError as transient:
                failure = LockUnavailableError(f"Lock {name!r} is unavailable: {transient}.")
                pause = transient.pause
                if not has_warned and pause < self._left():
                    log.warning("Still waiting for lock %r: %s", name, transient)
                    has_warned = True
            if pause >= self._left() + self._service.timeout:
                raise failure
            sleep(pause, self._stop)

    def _attempt(self) -> Grant | None:
        """Returns None if somebody else holds the lock."""
        for request in list(self._open):
            if grant := self._follow_up(request, self._terms, self._stop):
                return self._confirm(request, grant)

        # A request that is still in progress may have died with its server, so a new one asks beside it.
        wait = min(max(self._left(), 0), self._service.max_wait)
        request = _Request(min(wait, _SHORT_WAIT) if self._open else wait)
        self._open.append(request)
        answer = self._service.acquire(
            self._terms, request.key, request.wait, request.wait + self._service.timeout, self._stop
        )
        if answer.status == 400 and (limit := answer.max_wait()) is not None and limit < request.wait:
            self._open.remove(request)
            self._service.max_wait = int(limit * 1000) / 1000
            return self._attempt()
        if grant := self._record(request, answer):
            return self._confirm(request, grant)
        return None if answer.problem == "conflict" else self._service.reject(answer)

    def _follow_up(self, request: _Request, probe: Terms, stop: Stop) -> Grant | None:
        """Asks for the outcome of an open request.

        If the service has no record of the key, the same body would start the whole wait again. So the key is first
        sent without a wait. The service refuses that as a mismatch exactly if it has a record of the first body.
        """
        if request.grant:
            return request.grant
        answer = self._service.acquire(probe, request.key, 0, self._service.timeout, stop)
        if answer.problem == "idempotency-mismatch":
            answer = self._service.acquire(self._terms, request.key, request.wait, self._service.timeout, stop)
        return self._record(request, answer)

    def _record(self, request: _Request, answer: Answer) -> Grant | None:
        handle, token, expiry = answer.text("lease"), answer.number("token"), answer.expiry(self._terms.ttl)
        if answer.status == 201 and re.fullmatch(r"[A-Za-z0-9_-]+", handle) and isinstance(token, int) and expiry:
            request.grant = Grant(handle, token, expiry)
        elif answer.problem in ("conflict", "lease-gone"):
            self._open.remove(request)
        elif answer.problem == "request-in-progress":
            if time.monotonic() > request.began + request.wait + self._service.timeout:
                self._open.remove(request)  # Its wait is over, so only the record of a dead server is left.
        else:
            try:
                self._service.reject(answer)
            except LockUsageError:
                self._open.remove(request)
                raise
        return request.grant

    def _confirm(self, request: _Request, grant: Grant) -> Grant:
        """Makes sure that the block begins with one lease, and with most of its TTL."""
        for other in [one for one in self._open if one is not request]:
            self._give_back(other, patience=0)

        # The TTL began at an unknown moment of the wait, so after a long one only a renewal tells what is left.
        if grant.expiry.until_renewal() <= 0:
            expiry = self._service.renew(grant.handle, self._terms.ttl, self._service.timeout, self._stop)
            if expiry is None:
                self._open.remove(request)
            if expiry is None or expiry.left() <= 0:
                raise TransientError("the answer of the service took longer than the TTL")
            return Grant(grant.handle, grant.token, expiry)
        return grant

    def _withdraw(self, patience: float) -> None:
        """Releases what the open requests were granted. What stays unknown ends by its TTL."""
        deadline = time.monotonic() + patience
        while True:
            for request in list(self._open):
                self._give_back(request, deadline - time.monotonic())
            if not self._open or time.monotonic() >= deadline:
                return
            time.sleep(_WITHDRAWAL_PAUSE)

    def _give_back(self, request: _Request, patience: float) -> None:
        with contextlib.suppress(TransientError, LockUsageError):
            # If the request never arrived, this one takes the lock, which must not stay taken for work that never ran.
            if grant := self._follow_up(request, replace(self._terms, min_hold=None), Stop()):
                self._service.release(self._terms.name, grant.handle, patience)
                self._open.remove(request)

    def _pause_after_conflict(self) -> float:
        """No pause is needed if the next request waits in the service."""
        if self._left() <= 0:
            return _SHORT_WAIT
        return 0 if self._service.max_wait > 0 else min(_SHORT_WAIT, self._left())

    def _left(self) -> float:
        return self._deadline - time.monotonic()
