"""Limits the requests of a process, because each needs a socket. Renewals have no limit, so the others leave room."""

import contextlib
import os
import threading
from collections import OrderedDict
from collections.abc import Hashable, Iterator
from concurrent.futures import Future
from dataclasses import dataclass, field
from typing import TypeAlias

# Completed when its owner may go on.
Ticket: TypeAlias = Future[None]

# A larger limit of open files adds no room, because a request needs threads too.
_MOST_FILES = 4096


@dataclass
class _Visitors:
    inside: int = 0
    queue: OrderedDict[Ticket, None] = field(default_factory=OrderedDict)


class Room:
    """A fair semaphore for each key. Threads and tasks can wait for it, and a task needs no thread to do so."""

    def __init__(self, one_in: int) -> None:
        """The room has a place for one in so many of the files that the process may open."""
        self._one_in = one_in
        self._reset()
        if hasattr(os, "register_at_fork"):
            os.register_at_fork(after_in_child=self._reset)

    @contextlib.contextmanager
    def enter(self, key: Hashable = None) -> Iterator[Ticket]:
        """Joins the queue. The end of the block leaves the queue or the room."""
        ticket = Ticket()
        ticket.set_running_or_notify_cancel()
        by_key = self._by_key
        with self._gate:
            visitors = by_key.setdefault(key, _Visitors())
            is_admitted = not visitors.queue and visitors.inside < max(_file_limit() // self._one_in, 1)
            if is_admitted:
                visitors.inside += 1
            else:
                visitors.queue[ticket] = None
        try:
            if is_admitted:
                ticket.set_result(None)
            yield ticket
        finally:
            if by_key is self._by_key and (successor := self._leave(key, ticket)):
                successor.set_result(None)

    def is_used(self) -> bool:
        return bool(self._by_key)

    def _leave(self, key: Hashable, ticket: Ticket) -> Ticket | None:
        """Returns the ticket that gets the place."""
        with self._gate:
            visitors = self._by_key[key]
            if ticket in visitors.queue:
                del visitors.queue[ticket]
            elif visitors.queue:
                return visitors.queue.popitem(last=False)[0]
            else:
                visitors.inside -= 1
                if not visitors.inside:
                    del self._by_key[key]
        return None

    def _reset(self) -> None:
        # Reentrant, because the garbage collector may end the block of an abandoned task at any moment.
        self._gate = threading.RLock()
        self._by_key: dict[Hashable, _Visitors] = {}


def _file_limit() -> int:
    limit = os.sysconf("SC_OPEN_MAX") if hasattr(os, "sysconf") else -1
    return limit if 0 < limit < _MOST_FILES else _MOST_FILES


waits = Room(one_in=4)
waits_by_lock = Room(one_in=32)
turns = Room(one_in=8)
attempts = Room(one_in=32)
releases = Room(one_in=32)
