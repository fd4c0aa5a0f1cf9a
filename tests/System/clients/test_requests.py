"""Names, options, keys and addresses. Each case runs against every client."""

import contextlib
from pathlib import Path

import pytest

from conftest import Hold
from holders import Outcome
from proxy import Proxy, answer
from servers import Service

ODD_NAMES = [
    "a/b/../c/",
    "/",
    "...",
    "%2F %zz+?x=1#y",
    "line\nbreak\t",
    "caf\u00e9 cafe\u0301 \U0001f512",
    "a\\b'\"<&;",
]


def test_any_name_means_the_same_lock_for_everybody(hold: Hold, service: Service) -> None:
    for name in [*ODD_NAMES, "\u00e9" * 512]:
        holder = hold(name=name, url=service.url)
        holder.token()

        assert service.find(name)["name"] == name
        assert holder.finish() == Outcome.DONE


def test_the_owner_names_the_process_unless_it_is_given(hold: Hold, service: Service, name: str) -> None:
    unnamed, named = hold(mode="read"), hold(mode="read", owner="J\u00fcrgen's job")
    unnamed.token()
    named.token()

    owners = {holder["owner"].rsplit("/", 1)[-1] for holder in service.find(name)["holders"]}

    assert owners == {str(unnamed.pid), "J\u00fcrgen's job"}
    assert hold(mode="write").refusal() == Outcome.CONFLICT


def test_a_semaphore_has_as_many_holders_as_permits(hold: Hold) -> None:
    assert hold(permits=2).token() < hold(permits=2).token()
    assert hold(permits=2).refusal() == Outcome.CONFLICT


def test_a_lock_stays_taken_for_its_least_time(hold: Hold) -> None:
    assert hold(min_hold=300).run() == Outcome.DONE
    assert hold().refusal() == Outcome.CONFLICT


def test_another_kind_of_lock_is_a_mistake(hold: Hold, service: Service, name: str) -> None:
    service.take(name)

    assert hold(permits=2, wait=300).refusal() == Outcome.MISTAKE


def test_a_wrong_key_is_a_mistake_and_is_not_repeated(hold: Hold, proxy: Proxy) -> None:
    holder = hold(api_key="rlk_wrong", wait=300)

    assert holder.refusal() == Outcome.MISTAKE
    assert len(proxy.seen("POST")) == 1
    assert "API key" in holder.errors
    assert "rlk_wrong" not in holder.errors


def test_a_redirect_is_not_followed(hold: Hold, proxy: Proxy, service: Service, name: str) -> None:
    with contextlib.closing(Proxy(service.port)) as target:
        proxy.spoil_all("POST", answer(307, {"Location": f"{target.url}/v1/locks/{name}"}))

        assert hold().refusal() in (Outcome.MISTAKE, Outcome.UNAVAILABLE)
        assert target.seen("POST") + target.seen("GET") == []


def test_a_certificate_must_be_trusted(
    hold: Hold, proxy: Proxy, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    certificate = proxy.use_tls(tmp_path)
    assert hold(url=proxy.url).refusal() == Outcome.UNAVAILABLE
    assert proxy.seen("POST") == []

    monkeypatch.setenv("SSL_CERT_FILE", str(certificate))
    monkeypatch.setenv("NODE_EXTRA_CA_CERTS", str(certificate))

    assert hold(url=proxy.url).run() == Outcome.DONE


def test_the_success_of_another_web_server_is_no_grant(hold: Hold, proxy: Proxy) -> None:
    proxy.spoil_all("POST", answer(200, {"Retry-After": "30"}))

    assert hold().refusal() == Outcome.UNAVAILABLE
