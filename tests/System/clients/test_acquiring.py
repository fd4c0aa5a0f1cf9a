"""Faults while a lock is requested. Each case runs against every client."""

import time
from itertools import pairwise

import pytest

from conftest import Hold
from holders import Outcome
from proxy import Delay, Proxy, answer, lose_answer, lose_request
from servers import PATIENCE, Service, eventually


@pytest.mark.parametrize("wait", [0, 1.5])
def test_a_held_lock_is_a_conflict(hold: Hold, service: Service, name: str, wait: float) -> None:
    service.take(name)

    assert hold(wait=wait).refusal() == Outcome.CONFLICT


def test_an_outage_is_no_conflict(hold: Hold, proxy: Proxy) -> None:
    proxy.spoil_all("POST", lose_request)

    assert hold().refusal() == Outcome.UNAVAILABLE


@pytest.mark.parametrize("wait", [0, 30])
def test_a_grant_whose_answer_was_lost_is_found_again(
    hold: Hold, proxy: Proxy, service: Service, name: str, wait: float
) -> None:
    proxy.spoil("POST", lose_answer, lose_answer)

    assert hold(wait=wait).run() == Outcome.DONE

    assert len({request.key for request in proxy.seen("POST")}) == 1
    assert not service.find(name)


def test_refusals_are_repeated_with_one_key_after_the_pause_that_they_name(hold: Hold, proxy: Proxy) -> None:
    proxy.spoil("POST", answer(503, {"Retry-After": "1"}), answer(429, {"Retry-After": "1"}))

    assert hold(wait=30).run() == Outcome.DONE

    requests = proxy.seen("POST")
    assert len(requests) == 3
    assert len({request.key for request in requests}) == 1
    assert all(later.arrived - earlier.arrived >= 0.99 for earlier, later in pairwise(requests))


def test_retries_back_off_during_an_outage(hold: Hold, proxy: Proxy) -> None:
    proxy.spoil("POST", *[answer(503)] * 8)

    assert hold(wait=120).run() == Outcome.DONE

    # Each of the last three delays is at least 0.5 s. A slow machine only makes them longer.
    requests = proxy.seen("POST")
    assert requests[8].arrived - requests[5].arrived >= 1.45


def test_a_wait_that_was_cut_ends_as_a_conflict(hold: Hold, proxy: Proxy, service: Service, name: str) -> None:
    service.take(name)
    proxy.spoil("POST", lose_answer)

    assert hold(wait=6).refusal() == Outcome.CONFLICT


def test_a_wait_longer_than_the_ttl_gives_a_lease_that_holds(
    hold: Hold, proxy: Proxy, service: Service, name: str
) -> None:
    other = service.take(name)
    waiter = hold(ttl=4, wait=50)
    service.await_waiter(name)
    time.sleep(4)

    service.release(other)

    assert waiter.token() > other["token"]
    proxy.await_renewal(succeeds=True)
    assert waiter.finish() == Outcome.DONE


def test_a_grant_that_arrives_after_its_ttl_starts_no_work(
    hold: Hold, proxy: Proxy, service: Service, name: str
) -> None:
    proxy.spoil("POST", delay := Delay())
    waiter = hold(ttl=2, wait=4)
    assert delay.is_answered.wait(PATIENCE)
    eventually(lambda: not service.find(name), "the lease expired")
    service.take(name)

    delay.may_go.set()

    assert waiter.refusal() in (Outcome.CONFLICT, Outcome.LOST)


@pytest.mark.settings("Service:MaxWait=500ms")
def test_a_wait_above_the_limit_is_split(hold: Hold, proxy: Proxy, service: Service, name: str) -> None:
    other = service.take(name)
    waiter = hold(wait=3600)
    eventually(lambda: sum(one.status == 409 for one in proxy.seen("POST")) >= 3, "three waits ended")

    service.release(other)

    assert waiter.run() == Outcome.DONE
    assert sum(one.status == 400 for one in proxy.seen("POST")) == 1


@pytest.mark.settings("Service:MaxWait=0s")
def test_a_service_that_allows_no_wait_is_asked_at_intervals(
    hold: Hold, proxy: Proxy, service: Service, name: str
) -> None:
    service.take(name)

    assert hold(wait=2).refusal() == Outcome.CONFLICT
    assert len(proxy.seen("POST")) < 30
