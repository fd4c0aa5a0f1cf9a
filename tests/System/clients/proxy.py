"""A loopback proxy in front of the lock service, which records requests and lets a test spoil them."""

import contextlib
import http.client
import json
import select
import ssl
import subprocess
import threading
import time
from collections.abc import Callable
from dataclasses import dataclass, field
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any

from servers import PATIENCE, eventually


@dataclass
class Reply:
    status: int
    headers: dict[str, str] = field(default_factory=dict)
    body: bytes = b""


@dataclass
class Request:
    method: str
    path: str
    key: str | None
    body: dict[str, Any]
    arrived: float
    # Passes the request to the service. The result is None if the service or the client hung up.
    forward: Callable[[], Reply | None]
    is_done: bool = False
    status: int | None = None


# Returns what the client gets. None cuts the connection.
Fault = Callable[[Request], Reply | None]


def lose_request(_: Request) -> None:
    return None


def lose_answer(request: Request) -> None:
    request.forward()


def answer(status: int, headers: dict[str, str] | None = None) -> Fault:
    """Answers as a proxy does whose error page repeats the path."""
    return lambda request: Reply(status, headers or {}, f"Cannot serve {request.path}".encode())


def edit_answer(edit: Callable[[dict[str, Any]], object]) -> Fault:
    def fault(request: Request) -> Reply | None:
        reply = request.forward()
        assert reply
        body = json.loads(reply.body)
        edit(body)
        return Reply(reply.status, reply.headers, json.dumps(body).encode())

    return fault


class Delay:
    """Passes a request on, and keeps its answer until the test lets it go."""

    def __init__(self) -> None:
        self.is_answered = threading.Event()
        self.may_go = threading.Event()

    def __call__(self, request: Request) -> Reply | None:
        reply = request.forward()
        self.is_answered.set()
        self.may_go.wait(PATIENCE)
        return reply


def stay_silent(_: Request) -> None:
    time.sleep(PATIENCE)


class Proxy(ThreadingHTTPServer):
    def __init__(self, service_port: int) -> None:
        super().__init__(("127.0.0.1", 0), _Handler)
        self.url = f"http://127.0.0.1:{self.server_port}"
        self.service_port = service_port
        self.removes_name_header = False
        self.passes_hang_ups = True
        self._tls: ssl.SSLContext | None = None
        self._requests: list[Request] = []
        self._faults: dict[str, list[Fault]] = {}
        threading.Thread(target=self.serve_forever, args=[0.05], daemon=True).start()

    def use_tls(self, folder: Path) -> Path:
        """Returns the certificate, which is its own CA."""
        certificate, key = folder / "certificate.pem", folder / "key.pem"
        subject = ["-subj", "/CN=locks", "-addext", "subjectAltName=IP:127.0.0.1"]
        files = ["-out", str(certificate), "-keyout", str(key)]
        subprocess.run(["openssl", "req", "-x509", "-nodes", *subject, *files], check=True, capture_output=True)
        self._tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        self._tls.load_cert_chain(certificate, key)
        self.url = f"https://127.0.0.1:{self.server_port}"
        return certificate

    def get_request(self) -> tuple[Any, Any]:
        connection, address = super().get_request()
        return self._tls.wrap_socket(connection, server_side=True) if self._tls else connection, address

    def spoil(self, method: str, *faults: Fault) -> None:
        """Applies one fault to each of the next requests with the method."""
        self._faults[method] = list(faults)

    def spoil_all(self, method: str, fault: Fault) -> None:
        self.spoil(method, *[fault] * 10_000)

    def seen(self, method: str) -> list[Request]:
        return [request for request in self._requests if request.method == method]

    def await_renewal(self, *, succeeds: bool) -> None:
        """Waits for a renewal that arrives from now on."""
        earlier = len(self.seen("PUT"))

        def has_happened() -> bool:
            renewals = self.seen("PUT")[earlier:]
            if succeeds:
                return any(one.status == 200 for one in renewals)
            return any(one.is_done and one.status != 200 for one in renewals)

        eventually(has_happened, f"a renewal {'succeeded' if succeeds else 'failed'}")

    def serve(self, request: Request) -> Reply | None:
        self._requests.append(request)
        faults = self._faults.get(request.method)
        reply = faults.pop(0)(request) if faults else request.forward()
        request.status, request.is_done = reply.status if reply else None, True
        return reply

    def close(self) -> None:
        self.shutdown()
        self.server_close()


class _Handler(BaseHTTPRequestHandler):
    server: Proxy

    def _serve(self) -> None:
        body = self._read_body()
        key = self.headers["Idempotency-Key"]
        request = Request(
            self.command, self.path, key, json.loads(body or "{}"), time.monotonic(), lambda: self._forward(body)
        )
        if reply := self.server.serve(request):
            with contextlib.suppress(OSError):
                self.send_response(reply.status)
                for name, value in (reply.headers | {"Content-Length": str(len(reply.body))}).items():
                    self.send_header(name, value)
                self.send_header("Connection", "close")
                self.end_headers()
                self.wfile.write(reply.body)

    do_GET = do_POST = do_PUT = do_DELETE = _serve  # noqa: N815 (the names that the base class calls)

    def _read_body(self) -> bytes:
        if self.headers["Transfer-Encoding"] != "chunked":
            return self.rfile.read(int(self.headers["Content-Length"] or 0))
        body = b""
        while size := int(self.rfile.readline(), 16):
            body += self.rfile.read(size + 2)[:-2]
        self.rfile.readline()
        return body

    def _forward(self, body: bytes) -> Reply | None:
        passed = ("Authorization", "Content-Type", "Idempotency-Key", "RedisLocking-Name")
        headers = {name: self.headers[name] for name in passed if self.headers[name]}
        if self.server.removes_name_header:
            headers.pop("RedisLocking-Name", None)
        service = http.client.HTTPConnection("127.0.0.1", self.server.service_port, timeout=PATIENCE)
        with contextlib.closing(service), contextlib.suppress(OSError, http.client.HTTPException):
            service.request(self.command, self.path, body, headers)
            if (
                not self.server.passes_hang_ups
                or service.sock in select.select([service.sock, self.connection], [], [])[0]
            ):
                response = service.getresponse()
                kept = {name: value for name, value in response.getheaders() if name in ("Content-Type", "Retry-After")}
                return Reply(response.status, kept, response.read())
        return None

    def log_message(self, format: str, *args: object) -> None:
        """The default would print each request."""
