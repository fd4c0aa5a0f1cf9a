"""A held lock, and the thread that renews it."""

import os
import sys
import threading
import time
from collections.abc import Callable
from concurrent import futures
from dataclasses import dataclass, field

from . import _rooms
from ._errors import LockLostError, LockUsageError, TransientError
from ._expiry import LONGEST_SLEEP, Expiry
from ._service import Service
from ._threads import NoThreadError, Stop, StoppedError, in_thread, sleep

_TAKEN_AWAY = "it was force-released, or its TTL expired"
_NO_ATTEMPT = "the process was paused or too busy"
_FORKED = "this process is a fork, and only the process that acquired the lease renews it"

# Less than the smallest margin of an expiry.
_SHORTEST_ATTEMPT = 0.005


@dataclass(frozen=True)
class Grant:
    handle: str = field(repr=False)
    name: str
    token: int
    expiry: Expiry


class Lease:
    """A lease on a lock, renewed in the background until it's released or lost. This class is thread-safe."""

    def __init__(self, service: Service, name: str, grant: Grant) -> None:
        self._service = service
        self._name = name
        self._grant = grant
        self._expiry = grant.expiry
        self._last_failure = _NO_ATTEMPT
        self._gate = threading.Lock()
        self._why_ended: str | None = None
        self._ended = Stop()
        self._pid = os.getpid()

    def __repr__(self) -> str:
        return f"Lease(name={self._name!r}, token={self.token})"

    @property
    def name(self) -> str:
        """The name of the lock."""
        return self._name

    @property
    def token(self) -> int:
        """The fencing token, which increases with each acquisition of the lock. Send it with your writes."""
        return self._grant.token

    @property
    def is_held(self) -> bool:
        """Whether the lease is still considered held.

        This property checks the clock without sending a request. After it returns False, it never returns True.
        """
        if self._expiry.left() <= 0:
            self._end(f"it was not renewed within its TTL: {_FORKED if self._is_in_fork() else self._last_failure}")
        return self._why_ended is None

    def raise_if_lost(self) -> None:
        """Raises LockLostError unless the lease is held. Call it before each step that needs the lock."""
        if not self.is_held:
            raise self._loss(self._why_ended)

    def sleep(self, seconds: float) -> None:
        """Like time.sleep, but raises LockLostError as soon as the lease is lost."""
        deadline = time.monotonic() + seconds
        while self.is_held and (left := deadline - time.monotonic()) > 0:
            if self._has_no_threads():
                time.sleep(max(min(left, LONGEST_SLEEP, self._expiry.left()), 0))
            else:
                futures.wait([self._ended], max(min(left, LONGEST_SLEEP, self._expiry.left()), 0))
        self.raise_if_lost()

    def _start(self) -> None:
        try:
            in_thread(self._keep)
        except NoThreadError as error:
            self._last_failure = str(error)
            raise

    def _on_end(self, callback: Callable[[], object]) -> None:
        self._ended.add_done_callback(lambda _: callback())

    def _release(self) -> LockLostError | None:
        """Returns the loss, if the lease ended before this call."""
        was_held = self.is_held and self._end("it was already released")
        was_there = self._is_in_fork() or self._release_in_turn()
        if not was_held:
            return self._loss(self._why_ended)
        return None if was_there else self._loss(_TAKEN_AWAY)

    def _release_in_turn(self) -> bool:
        if self._has_no_threads():
            return self._send_release()
        with _rooms.releases.enter(self._service.url) as ticket:
            futures.wait([ticket], max(min(self._expiry.left() / 2, self._service.timeout), 0))
            return self._send_release()

    def _send_release(self) -> bool:
        # Repetitions end before the lease does, so that its expiry is not mistaken for a loss.
        patience = min(self._expiry.left(), 2 * self._service.timeout)
        return self._service.release(self._name, self._grant.handle, patience)

    def _keep(self) -> None:
        try:
            while self.is_held:
                if (due_in := self._expiry.until_renewal()) > 0:
                    sleep(min(due_in, LONGEST_SLEEP), self._ended)
                else:
                    self._renew()
        except StoppedError:
            return
        except Exception as error:
            self._end(f"its renewal failed with {type(error).__name__}")

    def _renew(self) -> None:
        ttl = self._expiry.ttl
        # A request that hangs must leave time for another one, and must not delay the news of a loss.
        timeout = max(min(self._service.timeout, ttl / 3, self._expiry.left()), _SHORTEST_ATTEMPT)
        try:
            expiry = self._service.renew(self._grant.handle, ttl, timeout, self._ended)
        except (TransientError, LockUsageError) as failure:
            # A refusal may pass too, for example while the servers get a new file of API keys.
            self._last_failure = str(failure).rstrip(".")
            pause = failure.pause if isinstance(failure, TransientError) else LONGEST_SLEEP
            sleep(max(min(pause, self._expiry.left() / 2), _SHORTEST_ATTEMPT), self._ended)
            return
        if expiry is None:
            self._end(_TAKEN_AWAY)
        else:
            self._expiry, self._last_failure = expiry, _NO_ATTEMPT

    def _end(self, why: str) -> bool:
        """Returns False if the lease had already ended."""
        if self._has_no_threads():
            return self._note_end(why)
        with self._gate:
            is_first = self._note_end(why)
        if is_first:
            self._ended.set_result(None)
        return is_first

    def _note_end(self, why: str) -> bool:
        if self._why_ended is not None:
            return False
        self._why_ended = why
        return True

    def _is_in_fork(self) -> bool:
        return os.getpid() != self._pid

    def _has_no_threads(self) -> bool:
        """Whether the other threads are gone. Any lock that they held then stays taken."""
        return self._is_in_fork() or sys.is_finalizing()

    def _loss(self, why: str | None) -> LockLostError:
        return LockLostError(f"Lock {self._name!r} is lost: {why}.")
