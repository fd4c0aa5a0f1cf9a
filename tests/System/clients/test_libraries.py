"""Cases that only a library can meet, because the work runs in its process."""

import re
import signal

import pytest

from conftest import Hold
from holders import LIBRARIES, Outcome
from proxy import Proxy, answer, edit_answer, lose_request
from servers import API_KEY, Service

pytestmark = pytest.mark.parametrize("client", LIBRARIES)


@pytest.mark.parametrize("last_step", ["freeze 4", "suspend"])
def test_the_clock_reports_a_loss_that_no_timer_has_seen(hold: Hold, proxy: Proxy, last_step: str) -> None:
    proxy.spoil_all("DELETE", lose_request)
    holder = hold(ttl=600 if last_step == "suspend" else 4)
    holder.token()

    assert holder.finish(last_step) == Outcome.LOST
    assert "is held: false" in holder.errors.lower()


def test_a_wall_clock_that_is_set_back_does_not_extend_the_lease(hold: Hold, proxy: Proxy) -> None:
    proxy.spoil_all("DELETE", lose_request)
    holder = hold(ttl=4)
    holder.token()

    assert holder.finish("set-back-and-freeze 4") == Outcome.LOST


def test_an_error_of_the_work_passes_and_the_lock_is_released(hold: Hold, service: Service, name: str) -> None:
    holder = hold()
    holder.token()

    assert holder.finish("fail") == Outcome.WORK_FAILED
    assert "The work failed" in holder.errors
    assert not service.find(name)


def test_a_loss_is_reported_together_with_an_error_of_the_work(hold: Hold, service: Service, name: str) -> None:
    holder = hold()
    holder.token()
    service.force(name)

    assert holder.finish("fail") == Outcome.LOST
    assert "The work failed" in holder.errors


def test_cancelled_work_releases_the_lock(hold: Hold, service: Service, name: str) -> None:
    holder = hold()
    holder.token()

    holder.send(signal.SIGTERM)

    assert holder.outcome() == Outcome.CANCELLED
    assert not service.find(name)


def test_a_token_is_exact_or_refused(hold: Hold, client: str, proxy: Proxy, service: Service, name: str) -> None:
    proxy.spoil("POST", edit_answer(lambda body: body.update(token=2**53 + 1)))
    holder = hold()

    if client == "typescript":
        assert holder.refusal() == Outcome.UNAVAILABLE
        assert not service.find(name)
    else:
        assert holder.token() == 2**53 + 1


def test_a_key_from_a_file_and_an_address_with_a_slash_work(hold: Hold, service: Service) -> None:
    assert hold(url=f"{service.url}/", api_key=f"{API_KEY}\r\n").run() == Outcome.DONE


@pytest.mark.settings("Service:PathBase=/tools/locks")
def test_the_address_may_have_a_path(hold: Hold, proxy: Proxy) -> None:
    assert hold(url=f"{proxy.url}/tools/locks").run() == Outcome.DONE
    assert proxy.seen("DELETE")[0].path.startswith("/tools/locks/v1/leases/")


@pytest.mark.parametrize(
    ("path", "lock_name", "remedy"),
    [
        ("/v1", "report", "Remove /v1 from the URL"),
        ("/v1/", "https://example.com/report", "Remove /v1 from the URL"),
        ("/api", "report", "must be the base path of the service"),
    ],
)
def test_an_address_with_the_wrong_path_is_a_usage_error_and_is_not_retried(
    hold: Hold, proxy: Proxy, path: str, lock_name: str, remedy: str
) -> None:
    holder = hold(name=lock_name, url=proxy.url + path, wait=300)

    assert holder.refusal() == Outcome.MISTAKE
    assert remedy in holder.errors
    assert len(proxy.seen("POST")) == 1


@pytest.mark.settings("Service:PathBase=/locks/v1")
def test_an_address_can_end_with_v1_if_the_base_path_does(hold: Hold, proxy: Proxy) -> None:
    assert hold(url=f"{proxy.url}/locks/v1").run() == Outcome.DONE


def test_a_404_from_a_proxy_is_retried(hold: Hold, proxy: Proxy) -> None:
    proxy.spoil("POST", answer(404, {}))

    assert hold(wait=30).run() == Outcome.DONE


def test_the_owner_is_limited_to_128_utf16_code_units(hold: Hold) -> None:
    longest_owner = "\U0001f512" * 64
    assert hold(owner=longest_owner).run() == Outcome.DONE

    holder = hold(owner=f"{longest_owner}x")

    assert holder.refusal() == Outcome.MISTAKE
    assert "1 to 128 characters" in holder.errors


def test_a_misspelled_option_is_refused(hold: Hold, proxy: Proxy) -> None:
    holder = hold(permit=2)

    assert holder.refusal() != Outcome.DONE
    assert re.search("'permit'|permit is unknown", holder.errors)
    assert proxy.seen("POST") == []


def test_a_mistake_names_the_allowed_form(hold: Hold, client: str, proxy: Proxy) -> None:
    address = proxy.url.removeprefix("http://")
    mistakes: list[tuple[dict[str, object], str]] = [
        ({"name": ""}, "1 to 1,024 bytes"),
        ({"name": "\u00e9" * 513}, "1 to 1,024 bytes"),
        ({"name": "\ud800"}, "UTF-8"),
        ({"name": ".."}, "cannot be '.' or '..'"),
        ({"name": "a\0b"}, "contain NUL"),
        ({"wait": -1}, "0 or more"),
        ({"wait": "10s"}, "0 or more"),
        ({"ttl": "30000"}, '"30000"' if client == "typescript" else "'30000'"),
        ({"ttl": 0.03}, "from 100ms to 24h"),
        ({"mode": "shared"}, '"read" or "write"'),
        ({"mode": "read", "permits": 2}, "has no mode"),
        ({"url": ""}, "REDISLOCK_SERVER"),
        ({"url": address}, "must look like http://"),
        ({"url": f"http://me:{API_KEY}@{address}"}, "without a user"),
        ({"api_key": f"{API_KEY}\n{API_KEY}"}, "one line"),
    ]
    for options, expected in mistakes:
        holder = hold(**options)

        assert holder.refusal() == Outcome.MISTAKE, options
        assert expected in holder.errors
