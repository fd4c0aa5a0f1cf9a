"""Faults while a lock is held or released. Each case runs against every client."""

import signal

import pytest

from conftest import Hold
from holders import Holder, Outcome
from proxy import Fault, Proxy, answer, lose_answer, lose_request, stay_silent
from servers import Redis, Service, eventually


@pytest.mark.parametrize("how", [signal.SIGTERM, signal.SIGKILL], ids=["stopped", "killed"])
def test_a_holder_and_a_waiter_outlast_a_restart_of_the_server(
    hold: Hold, proxy: Proxy, service: Service, replica: Service, name: str, how: signal.Signals
) -> None:
    replica.ensure_running()
    holder, waiter = hold_and_wait(hold, service, name)

    service.stop(how)
    proxy.await_renewal(succeeds=False)
    # The proxy turns to a replica, as a load balancer does. A start could take longer than the TTL on a busy machine.
    proxy.service_port = replica.port
    proxy.await_renewal(succeeds=True)
    service.start()

    assert_hand_off(holder, waiter, service, name)


def test_a_holder_and_a_waiter_outlast_a_restart_of_redis(
    hold: Hold, proxy: Proxy, service: Service, redis: Redis, name: str
) -> None:
    holder, waiter = hold_and_wait(hold, service, name)

    redis.stop(signal.SIGKILL)
    proxy.await_renewal(succeeds=False)
    redis.start()
    proxy.await_renewal(succeeds=True)

    assert_hand_off(holder, waiter, service, name)


def hold_and_wait(hold: Hold, service: Service, name: str) -> tuple[Holder, Holder]:
    """The waiter has no proxy, so it also meets refused connections."""
    holder = hold(ttl=24)
    holder.token()
    waiter = hold(url=service.url, wait=300)
    service.await_waiter(name)
    return holder, waiter


def assert_hand_off(holder: Holder, waiter: Holder, service: Service, name: str) -> None:
    assert not waiter.has_begun(), waiter.errors
    assert holder.finish() == Outcome.DONE
    assert waiter.run() == Outcome.DONE
    assert not service.find(name)


def test_a_lock_is_held_for_longer_than_its_ttl_although_renewals_fail(
    hold: Hold, proxy: Proxy, service: Service, name: str
) -> None:
    proxy.spoil("PUT", lambda request: request.forward(), lose_answer, answer(503))
    holder = hold(ttl=6)
    holder.token()

    eventually(lambda: sum(one.status == 200 for one in proxy.seen("PUT")) >= 4, "four renewals succeeded")

    assert holder.finish() == Outcome.DONE
    assert not service.find(name)


def test_a_forced_release_ends_the_work(hold: Hold, client: str, service: Service, name: str) -> None:
    holder = hold(ttl=6)
    holder.token()

    service.force(name)

    assert holder.outcome() == Outcome.LOST
    assert "force-released" in holder.errors


@pytest.mark.parametrize("faults", [[], [lose_request]], ids=["first release", "repeated release"])
def test_a_forced_release_after_the_last_renewal_is_reported_at_the_end(
    hold: Hold, proxy: Proxy, service: Service, name: str, faults: list[Fault]
) -> None:
    proxy.spoil("DELETE", *faults)
    holder = hold()
    holder.token()
    service.force(name)
    other = service.take(name)

    assert holder.finish() == Outcome.LOST
    service.release(other)


def test_a_pause_beyond_the_ttl_is_a_loss_without_any_answer(
    hold: Hold, proxy: Proxy, service: Service, name: str
) -> None:
    holder = hold(ttl=4)
    holder.token()

    holder.send(signal.SIGSTOP)
    eventually(lambda: not service.find(name), "the lease expired")
    proxy.spoil_all("PUT", lose_request)
    proxy.spoil_all("DELETE", lose_request)
    holder.send(signal.SIGCONT)

    assert holder.outcome() == Outcome.LOST


@pytest.mark.parametrize("fault", [stay_silent, answer(502)], ids=["silence", "502"])
def test_the_work_ends_if_no_renewal_succeeds(hold: Hold, proxy: Proxy, fault: Fault) -> None:
    holder = hold(ttl=4)
    holder.token()

    proxy.spoil_all("PUT", fault)

    assert holder.outcome() == Outcome.LOST


@pytest.mark.parametrize("fault", [lose_answer, lose_request, answer(503)], ids=["answer", "request", "503"])
def test_a_release_is_repeated_with_its_key_and_is_no_loss(
    hold: Hold, proxy: Proxy, service: Service, name: str, fault: Fault
) -> None:
    proxy.spoil("DELETE", fault)

    assert hold().run() == Outcome.DONE

    first, second = proxy.seen("DELETE")
    assert first.key
    assert first.key == second.key
    assert not service.find(name)


def test_work_that_ended_in_time_succeeds_although_the_release_fails(hold: Hold, proxy: Proxy) -> None:
    proxy.spoil_all("DELETE", answer(503, {"Retry-After": "30"}))
    holder = hold()

    assert holder.run() == Outcome.DONE
    assert "TTL" in holder.errors
