"""A wait is cancelled. Each case runs against every client."""

import signal

import pytest

from conftest import Hold
from holders import Outcome
from proxy import Delay, Proxy, Reply, stay_silent
from servers import PATIENCE, Service, eventually


def test_a_cancelled_waiter_leaves_the_queue(hold: Hold, service: Service, name: str) -> None:
    other = service.take(name)
    waiter = hold(url=service.url, wait=300)
    service.await_waiter(name)

    waiter.send(signal.SIGTERM)

    assert waiter.refusal() == Outcome.CANCELLED
    eventually(lambda: not service.find(name)["waiters"], "the waiter left")
    service.release(other)
    assert not service.find(name)


@pytest.mark.parametrize("wait", [0, 30])
def test_a_cancellation_frees_a_grant_that_is_on_its_way(
    hold: Hold, proxy: Proxy, service: Service, name: str, wait: float
) -> None:
    proxy.spoil("POST", delay := Delay())
    waiter = hold(wait=wait, min_hold=300)
    assert delay.is_answered.wait(PATIENCE)

    waiter.send(signal.SIGTERM)

    assert waiter.refusal() == Outcome.CANCELLED
    assert not service.find(name)


def test_a_cancelled_request_that_never_arrived_does_not_keep_the_lock_for_its_least_time(
    hold: Hold, proxy: Proxy, service: Service, name: str
) -> None:
    proxy.spoil("POST", stay_silent)
    waiter = hold(wait=30, min_hold=300)
    eventually(lambda: proxy.seen("POST"), "the request was sent")

    waiter.send(signal.SIGTERM)

    assert waiter.refusal() == Outcome.CANCELLED
    assert not service.find(name)


def test_a_cancelled_waiter_that_the_service_still_sees_neither_asks_again_nor_keeps_the_lock(
    hold: Hold, proxy: Proxy, service: Service, name: str
) -> None:
    proxy.passes_hang_ups = False
    other = service.take(name)
    waiter = hold(wait=300, min_hold=300)
    service.await_waiter(name)

    waiter.send(signal.SIGTERM)
    eventually(lambda: any(one.status == 409 for one in proxy.seen("DELETE")), "the withdrawal met the request")
    service.release(other)

    assert waiter.refusal() == Outcome.CANCELLED
    eventually(lambda: proxy.seen("POST")[0].is_done, "the request ended")
    assert [request.status for request in proxy.seen("POST")] == [410]
    assert not service.find(name)


def test_a_withdrawal_is_retried_after_a_404_from_a_proxy(
    hold: Hold, proxy: Proxy, service: Service, name: str
) -> None:
    proxy.spoil("POST", delay := Delay())
    proxy.spoil("DELETE", lambda _: Reply(404, {}, b""))
    waiter = hold(wait=30, min_hold=300)
    assert delay.is_answered.wait(PATIENCE)

    waiter.send(signal.SIGTERM)

    assert waiter.refusal() == Outcome.CANCELLED
    assert not service.find(name)
