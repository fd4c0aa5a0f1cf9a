"""A process has more waiters than it may open files."""

import contextlib
from collections.abc import Iterator

import pytest

from holders import LIBRARIES, Holder, Outcome, python
from proxy import Proxy
from servers import Redis, Service, environment, eventually


@contextlib.contextmanager
def crowd(client: str, service: Service, proxy: Proxy, names: str, count: int, files: int) -> Iterator[Holder]:
    """The holder talks through the proxy, and the waiters do not. The number of a waiter replaces # in the names."""
    program = ["node", "dist/crowd.js"] if client == "typescript" else [python(), "crowd.py", client]
    command = ["sh", "-c", f'ulimit -n {files} && exec "$@"', "sh", *program, proxy.url, names, str(count)]
    with contextlib.closing(Holder(command, environment(service.url))) as started:
        yield started


@pytest.mark.parametrize(
    ("client", "count", "suffix"),
    [("asyncio", 5000, ""), ("asyncio", 5000, "#"), ("python", 1100, "#"), ("typescript", 5000, "#")],
)
def test_waiters_cost_no_holder_its_lock(
    client: str, count: int, suffix: str, service: Service, redis: Redis, proxy: Proxy, name: str
) -> None:
    redis.hold({(name + suffix).replace("#", str(number)) for number in range(count)})

    with crowd(client, service, proxy, name + suffix, count, files=1024) as process:
        process.token()
        for _ in range(3):  # That takes a whole TTL.
            proxy.await_renewal(succeeds=True)

        assert process.finish() == Outcome.DONE
        assert "got " not in process.errors
        assert "open files" not in process.errors
        assert "EMFILE" not in process.errors


@pytest.mark.parametrize("client", LIBRARIES)
def test_each_waiter_gets_into_the_queue_although_there_are_more_than_places(
    client: str, service: Service, proxy: Proxy, name: str
) -> None:
    """A lock in steady use passes from one waiter to the next, so only a waiter in its queue can get it."""
    count = 128 // 4 + 128 // 8 + 6
    leases = {f"{name}{number}": service.take(f"{name}{number}") for number in range(count)}
    unseen, last = set(leases), f"{name}{count - 1}"

    def were_all_seen() -> bool:
        unseen.difference_update([one for one in unseen if service.find(one)["waiters"]])
        return not unseen

    with crowd(client, service, proxy, f"{name}#", count, files=128) as process:
        process.token()
        eventually(were_all_seen, "each waiter was in the queue of its lock")

        service.release(leases[last])

        eventually(lambda: f"got {last}\n" in process.errors, "the waiter got its lock")
        assert process.finish() == Outcome.DONE
