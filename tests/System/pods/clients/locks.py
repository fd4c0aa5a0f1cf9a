"""Holds and contends for locks of the service: locks.py URL strict|outage.

The contended locks have a TTL of ten minutes, so that a lock without a holder stops its clients.
"""

import contextlib
import sys
import threading
import time
import uuid
from collections.abc import Callable, Iterator
from functools import partial

from redislocking import LockClient, LockConflictError, LockUnavailableError

from connection import Answer, Connection
from observation import count, failure, fault, observe, stopping

TTL, WAIT = 600, 50
library = LockClient(sys.argv[1])


class Resource:
    """What a lock protects. It has one user at a time, and refuses a token that does not rise."""

    def __init__(self) -> None:
        self.name = str(uuid.uuid4())
        self._in_use = threading.Lock()
        self._token = 0

    @contextlib.contextmanager
    def used(self, token: int) -> Iterator[None]:
        if not self._in_use.acquire(blocking=False):
            raise AssertionError(f"Two holders, with the tokens {self._token} and {token}.")
        if token <= self._token:
            fault(f"The token {token} has followed {self._token}.")
        self._token = token
        count("grants")
        try:
            yield
        finally:
            self._in_use.release()


def insist(connection: Connection, method: str, path: str, body: object = None) -> Answer:
    """Repeats a request as the page of the API says."""
    headers = {} if method == "GET" else {"Idempotency-Key": str(uuid.uuid4())}
    while True:
        answer = connection.send(method, path, body, headers)
        if answer.status not in (0, 503) and answer.problem != "request-in-progress":
            return answer
        failure(f"{method} {answer}")
        time.sleep(0.5)


def take_with_http(connection: Connection, resource: Resource, work: float) -> bool:
    terms = {"ttl": f"{TTL}s", "wait": f"{WAIT}s"}
    grant = insist(connection, "POST", f"/v1/locks/{resource.name}", terms)
    if grant.status != 201:
        raise AssertionError(f"POST {grant}")
    with resource.used(grant.body["token"]):
        time.sleep(work)

    # An earlier try may have released it.
    release = insist(connection, "DELETE", f"/v1/leases/{grant.body['lease']}")
    if release.status == 410:
        failure(f"DELETE {release}")
    elif release.status != 204:
        raise AssertionError(f"DELETE {release}")
    return True


def take_with_library(resource: Resource) -> bool:
    with library.lock(resource.name, ttl=TTL, wait=WAIT) as lease, resource.used(lease.token):
        time.sleep(0.02)
    return True


def hold(resource: Resource) -> Callable[[], bool]:
    """Takes a lock with the default TTL, and keeps it to the end. The library renews it."""
    block = contextlib.ExitStack()
    lease = block.enter_context(library.lock(resource.name))

    def go_on() -> bool:
        if stopping.wait(0.2):
            block.close()
        else:
            lease.raise_if_lost()
        return True

    return go_on


def try_to_steal(resource: Resource) -> bool:
    time.sleep(0.2)
    try:
        with library.lock(resource.name):
            assert stopping.is_set(), "Two holders of the lock that is never released."
    except LockUnavailableError:
        failure("LockUnavailableError")
        return False
    except LockConflictError:
        pass
    return True


def keep_value(connection: Connection) -> Callable[[], bool]:
    """Stores a value, which must be there to the end."""
    path, value = f"/v1/kv/{uuid.uuid4()}", {"kept": True}
    stored = connection.send("PUT", path, value, headers={"If-None-Match": "*"})
    assert stored.status == 201, f"PUT {stored}"

    def read() -> bool:
        time.sleep(0.2)
        answer = insist(connection, "GET", path)
        assert (answer.status, answer.body) == (200, value), f"GET {answer}"
        return True

    return read


contended, held = Resource(), Resource()
observe(
    {
        "holder": hold(held),
        "rival": partial(try_to_steal, held),
        "value": keep_value(Connection()),
        "new connections": partial(take_with_http, Connection(is_kept=False), contended, 0.02),
        **{f"kept connection {n}": partial(take_with_http, Connection(), contended, 0.02) for n in range(2)},
        **{f"library {n}": partial(take_with_library, contended) for n in range(2)},
        # These never wait, so an outage is likely to find some of them between a grant and the record of its answer.
        **{f"own lock {n}": partial(take_with_http, Connection(), Resource(), 0) for n in range(12)},
    }
)
