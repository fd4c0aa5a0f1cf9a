"""Runs the nginx block of docs/service/lock-service.md, unchanged, in front of the service."""

import contextlib
import http.client
import json
import re
from collections.abc import Iterator
from datetime import timedelta
from pathlib import Path

import pytest

from conftest import Hold
from holders import Outcome
from nginx import Nginx
from proxy import Proxy, lose_answer
from servers import API_KEY, PATIENCE, ROOT, Redis, Service, eventually

PAGE = (ROOT / "docs/service/lock-service.md").read_text()
BLOCK = PAGE.split("```nginx\n")[1].split("```")[0]
MAX_TRANSACTION_SIZE = 4 * 1024 * 1024


class AnonymousService(Service):
    def __init__(self, folder: Path, redis: Redis) -> None:
        super().__init__(folder, redis, "Service:AllowAnonymous=true")
        self._settings = [setting for setting in self._settings if not setting.startswith("Service:ApiKeys:")]


@contextlib.contextmanager
def start_nginx(folder: Path, *upstream_ports: int) -> Iterator[Nginx]:
    servers = " ".join(f"server 127.0.0.1:{port};" for port in upstream_ports)

    # Recent versions of nginx default to HTTP/1.1. The block must also work with the default of older versions.
    directives = f"proxy_http_version 1.0; upstream locks {{ {servers} }}"
    with contextlib.closing(Nginx(folder, BLOCK, http_directives=directives)) as started:
        started.start()
        yield started


@pytest.fixture
def nginx(service: Service, tmp_path: Path) -> Iterator[Nginx]:
    with start_nginx(tmp_path, service.port) as started:
        yield started


@contextlib.contextmanager
def open_request(
    nginx: Nginx, method: str, path: str, body: str = "", headers: dict[str, str] | None = None
) -> Iterator[http.client.HTTPResponse]:
    """Like curl, and unlike HTTPConnection.request, omits Content-Length if there is no body."""
    content = body.encode()
    all_headers = {"Authorization": f"Bearer {API_KEY}"} | (headers or {})
    if content:
        all_headers |= {"Content-Type": "application/json", "Content-Length": str(len(content))}

    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", nginx.port, timeout=PATIENCE)) as connection:
        connection.putrequest(method, path)
        for header, value in all_headers.items():
            connection.putheader(header, value)
        connection.endheaders(content)
        with connection.getresponse() as response:
            yield response


def send(nginx: Nginx, method: str, path: str, body: str = "", headers: dict[str, str] | None = None) -> int:
    with open_request(nginx, method, path, body, headers) as response:
        response.read()
        return response.status


def test_requests_without_a_body_acquire_renew_and_release_a_lock(nginx: Nginx, name: str) -> None:
    with open_request(nginx, "POST", f"/v1/locks/{name}") as response:
        assert response.status == 201
        lease = json.load(response)["lease"]

    assert send(nginx, "POST", f"/v1/locks/{name}") == 409
    assert send(nginx, "PUT", f"/v1/leases/{lease}") == 200
    assert send(nginx, "DELETE", f"/v1/leases/{lease}") == 204


def test_a_transaction_of_the_maximum_size_is_forwarded(nginx: Nginx, service: Service, name: str) -> None:
    transaction = json.dumps({"then": [{"op": "put", "key": name, "value": "stored"}]})

    assert send(nginx, "POST", "/v1/kv", transaction.rjust(MAX_TRANSACTION_SIZE)) == 200
    assert service.call("GET", f"/v1/kv/{name}") == (200, "stored")


def test_an_event_arrives_while_the_stream_is_open(nginx: Nginx, name: str) -> None:
    path = f"/v1/elections/{name}"
    with open_request(nginx, "GET", path, headers={"Accept": "text/event-stream"}) as stream:
        assert send(nginx, "POST", path, '{"value": "new-leader"}') == 201

        assert any(b"new-leader" in line for line in stream)


def test_the_access_log_contains_no_lease_handle(nginx: Nginx, service: Service, name: str) -> None:
    lease = service.take(name)["lease"]

    assert send(nginx, "DELETE", f"/v1/leases/{lease}") == 204
    assert send(nginx, "GET", f"/v1/locks/{name}") == 404

    eventually(lambda: name in nginx.access_log.read_text(), "nginx logged the last request")
    assert lease not in nginx.access_log.read_text()


def test_a_release_is_not_retried_when_its_response_is_lost(
    proxy: Proxy, service: Service, name: str, tmp_path: Path
) -> None:
    lease = service.take(name)["lease"]
    proxy.spoil("DELETE", lose_answer)

    with start_nginx(tmp_path, proxy.server_port, proxy.server_port) as nginx:
        assert send(nginx, "DELETE", f"/v1/leases/{lease}") == 502

    assert len(proxy.seen("DELETE")) == 1
    assert not service.find(name)


def test_an_anonymous_service_accepts_only_the_origin_of_nginx(redis: Redis, name: str, tmp_path: Path) -> None:
    path = f"/v1/locks/{name}"
    with contextlib.closing(AnonymousService(tmp_path, redis)) as service, start_nginx(tmp_path, service.port) as nginx:
        service.start()

        assert send(nginx, "POST", path, headers={"Origin": "http://other.example"}) == 403
        assert send(nginx, "POST", path, headers={"Origin": nginx.url}) == 201


def test_the_read_timeout_exceeds_the_documented_default_of_max_wait() -> None:
    [read_timeout] = re.findall(r"proxy_read_timeout (\d+)s;", BLOCK)
    [(hours, minutes, seconds)] = re.findall(r"`Service:MaxWait` \| (\d+):(\d+):(\d+) \|", PAGE)
    max_wait = timedelta(hours=int(hours), minutes=int(minutes), seconds=int(seconds))

    assert int(read_timeout) > max_wait.total_seconds()


def test_a_client_holds_a_lock_with_a_name_of_the_maximum_length(
    hold: Hold, nginx: Nginx, service: Service, name: str
) -> None:
    long_name = f"https://example.com/a/../{name}" + "\u00e9" * 479
    assert len(long_name.encode()) == 1024

    holder = hold(name=long_name, url=nginx.url)
    holder.token()

    assert service.find(long_name)["name"] == long_name
    assert holder.finish() == Outcome.DONE
    assert not service.find(long_name)
