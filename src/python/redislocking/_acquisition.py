"""Takes a lock, although any request or answer can be lost.

A request is open until the service has told its outcome. An open request is repeated with its Idempotency-Key, so a
grant whose answer was lost is found again, and is either used or withdrawn.
"""

import re
import time
import uuid
from collections.abc import Callable
from dataclasses import dataclass, field, replace

from ._answer import Answer
from ._backoff import Backoff
from ._errors import LockConflictError, LockError, LockUnavailableError, LockUsageError, TransientError, log
from ._lease import Grant
from ._service import Service
from ._terms import Terms
from ._threads import Stop, sleep

# The wait of a new request while an earlier one is in progress, and the pause if the service allows no wait.
_SHORT_WAIT = 1.0

# The service takes a waiter out of the queue a moment after its connection has closed.
_MAX_WITHDRAWAL_DELAY = 0.5

_MAX_RETRY_DELAY = 2.0


@dataclass(frozen=True)
class Stay:
    """How long a caller keeps its socket while other callers of the process need one."""

    longest_request: float
    # Asked after each conflict. True ends the wait with that conflict.
    is_over: Callable[[], bool]


@dataclass(eq=False)
class _Request:
    wait: float
    key: str = field(default_factory=lambda: str(uuid.uuid4()), repr=False)
    began: float = field(default_factory=time.monotonic)
    grant: Grant | None = None


class Acquisition:
    def __init__(self, service: Service, terms: Terms, stay: Stay, stop: Stop) -> None:
        self._service = service
        self._terms = terms
        self._stay = stay
        self._stop = stop
        self._deadline = time.monotonic() + terms.wait
        self._open: list[_Request] = []
        self._doubts_name = terms.has_fragile_name

    def run(self) -> Grant:
        try:
            return self._repeat()
        except BaseException as error:
            # A failure has used up its time. A cancellation has not.
            self.withdraw(patience=0 if isinstance(error, LockError) else self._service.timeout)
            raise

    def withdraw(self, patience: float) -> None:
        """Frees what the open requests were granted. What stays unknown ends by its TTL."""
        deadline = time.monotonic() + patience
        backoff = Backoff(_MAX_WITHDRAWAL_DELAY)
        while True:
            for request in list(self._open):
                self._give_back(request)
            if not self._open or time.monotonic() >= deadline:
                return
            time.sleep(max(min(backoff.next_delay(), deadline - time.monotonic()), 0))

    def _repeat(self) -> Grant:
        name = self._terms.name
        has_warned = False
        backoff = Backoff(_MAX_RETRY_DELAY)
        while True:
            failure: LockError
            started_at = time.monotonic()
            try:
                if grant := self._attempt():
                    return grant
                failure = LockConflictError(f"Lock {name!r} is held by another caller.")
                if self._left() <= 0 and not self._open:
                    raise failure
                pause = self._pause_after_conflict()
                backoff.reset()
            except TransientError as transient:
                failure = LockUnavailableError(f"Lock {name!r} is unavailable: {transient}.")
                # The backoff includes the duration of the attempt, and never extends past the wait.
                remaining_backoff = started_at + backoff.next_delay() - time.monotonic()
                pause = max(transient.pause, min(remaining_backoff, self._left()))
                if not has_warned and pause < self._left():
                    log.warning("Still waiting for lock %r: %s", name, transient)
                    has_warned = True
            if pause >= self._left() + self._service.timeout:
                raise failure
            sleep(pause, self._stop)
            if isinstance(failure, LockConflictError) and not self._open and self._stay.is_over():
                raise failure

    def _attempt(self) -> Grant | None:
        """Returns None if somebody else holds the lock."""
        for request in list(self._open):
            if grant := self._follow_up(request):
                return self._confirm(request, grant)

        # A request that is still in progress may have died with its server, so a new one asks beside it.
        wait = min(max(self._left(), 0), self._service.max_wait, self._stay.longest_request)
        request = _Request(min(wait, _SHORT_WAIT) if self._open else wait)
        self._open.append(request)
        answer = self._service.acquire(
            self._terms, request.key, request.wait, request.wait + self._service.timeout, self._stop
        )
        if answer.status == 400 and (limit := answer.number("maxWait")) is not None and limit < request.wait:
            self._open.remove(request)
            self._service.max_wait = int(limit * 1000) / 1000
            return self._attempt()
        if grant := self._record(request, answer):
            return self._confirm(request, grant)
        if answer.problem != "conflict":
            self._service.reject(answer)
        if self._doubts_name:  # A conflict does not say which lock is held.
            self._check_name(self._service.echo_name(self._terms, self._stop) or self._terms.name)
            self._doubts_name = False
        return None

    def _follow_up(self, request: _Request) -> Grant | None:
        """Asks for the outcome of an open request.

        If the service has no record of the key, the same body would start the whole wait again. So the key is first
        sent without a wait. The service refuses that as a mismatch exactly if it has a record of the first body.
        """
        if request.grant:
            return request.grant
        answer = self._service.acquire(self._terms, request.key, 0, self._service.timeout, self._stop)
        if answer.problem == "idempotency-mismatch":
            answer = self._service.acquire(self._terms, request.key, request.wait, self._service.timeout, self._stop)
        return self._record(request, answer)

    def _record(self, request: _Request, answer: Answer) -> Grant | None:
        handle, token, expiry = answer.text("lease"), answer.number("token"), answer.expiry(self._terms.ttl)
        if answer.status == 201 and re.fullmatch(r"[A-Za-z0-9_-]+", handle) and isinstance(token, int) and expiry:
            request.grant = Grant(handle, answer.text("name"), token, expiry)
        elif answer.problem in ("conflict", "lease-gone"):
            self._open.remove(request)
        elif answer.problem == "request-in-progress":
            if time.monotonic() > request.began + request.wait + self._service.timeout:
                self._open.remove(request)  # Its wait is over, so only the record of a dead server is left.
        elif answer.problem == "not-found" or (self._terms.has_fragile_name and answer.status == 405):
            # Unlike a 404 from a proxy, this response comes from the service, so a retry can't succeed.
            self._open.remove(request)
            raise self._unknown_route_error()
        else:
            try:
                self._service.reject(answer)
            except LockUsageError:
                self._open.remove(request)
                raise
        return request.grant

    def _confirm(self, request: _Request, grant: Grant) -> Grant:
        """Makes sure that the block begins with one lease, of the right lock, and with most of its TTL."""
        self._check_name(grant.name)
        for other in [one for one in self._open if one is not request]:
            self._give_back(other)

        # The TTL began at an unknown moment of the wait, so after a long one only a renewal tells what is left.
        if grant.expiry.until_renewal() <= 0:
            expiry = self._service.renew(grant.handle, self._terms.ttl, self._service.timeout, self._stop)
            if expiry is None:
                self._open.remove(request)
            if expiry is None or expiry.left() <= 0:
                raise TransientError("the lease expired before the service's response arrived")
            return replace(grant, expiry=expiry)
        return grant

    def _check_name(self, name: str) -> None:
        if name != self._terms.name:
            raise self._changed_name(f"received the lock name {name!r} instead of {self._terms.name!r}")

    def _unknown_route_error(self) -> LockUsageError:
        """The address can't be validated earlier, because the base path of a service can also end with /v1."""
        url = self._service.url
        if url.rstrip("/").lower().endswith("/v1"):
            return LockUsageError(f"{url} has no lock API. Remove /v1 from the URL, because the client appends it.")
        if self._terms.has_fragile_name:
            return self._changed_name(f"did not receive the request for lock {self._terms.name!r}")
        return LockUsageError(f"{url} has no lock API. The URL path must be the base path of the service.")

    def _changed_name(self, what: str) -> LockUsageError:
        return LockUsageError(
            f"{self._service.url} {what}, because a proxy changes the path. "
            "Configure the proxy to forward the path unchanged."
        )

    def _give_back(self, request: _Request) -> None:
        try:
            self._service.withdraw(request.key)
        except TransientError:
            return
        except LockUsageError:
            pass  # A retry can't succeed. If the request acquired a lease, that lease expires.
        self._open.remove(request)

    def _pause_after_conflict(self) -> float:
        """No pause is needed if the next request waits in the service."""
        if self._left() <= 0:
            return _SHORT_WAIT
        return 0 if self._service.max_wait > 0 else min(_SHORT_WAIT, self._left())

    def _left(self) -> float:
        return self._deadline - time.monotonic()
