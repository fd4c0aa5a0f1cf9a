"""HTTP requests with a deadline. They follow no redirect, because its target would get the API key."""

import contextlib
import http.client
import os
import re
import socket
import ssl
import threading
from concurrent import futures
from concurrent.futures import Future
from dataclasses import dataclass, field
from typing import Any
from urllib.parse import quote, urlsplit

from ._errors import LockUsageError, TransientError
from ._threads import NoThreadError, Stop, StoppedError, in_thread

# The service's answers are far smaller. The limit protects against an address that is something else.
_LARGEST_BODY = 64 * 1024

_open_sockets: set[socket.socket] = set()


def _close_inherited_sockets() -> None:
    """A fork would keep the requests of its parent open, so the service could not tell that a waiter has died."""
    while _open_sockets:
        with contextlib.suppress(OSError):
            os.close(_open_sockets.pop().detach())


if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_close_inherited_sockets)


@dataclass(frozen=True)
class Response:
    status: int
    retry_after: str
    body: bytes = field(repr=False)


class Endpoint:
    """The address of the service. Each request has its own connection, so threads and forks share nothing."""

    def __init__(self, url: str, api_key: str, ssl_context: ssl.SSLContext | None) -> None:
        # The messages do not repeat the values, which may be secrets in the wrong place.
        form = "The lock service URL must look like http://locks:8080, without a user name, password, or query."
        try:
            parts = urlsplit(url)
            self._port = parts.port or (443 if parts.scheme == "https" else 80)
            self._host = (parts.hostname or "").encode("idna").decode()
        except ValueError:
            raise LockUsageError(form) from None
        if parts.scheme not in ("http", "https") or not self._host or re.search(r"[@?#\x00-\x20\x7f]", url):
            raise LockUsageError(form)
        if not re.fullmatch(r"[ -~]*", api_key):
            raise LockUsageError("The API key must be one line of ASCII characters.")
        # gevent and eventlet replace the SSLContext class, so isinstance could reject a valid context.
        if ssl_context and not hasattr(ssl_context, "wrap_socket"):
            raise LockUsageError(f"ssl_context must be an ssl.SSLContext; its type is {type(ssl_context).__name__}.")
        if ssl_context and parts.scheme != "https":
            raise LockUsageError("ssl_context requires a URL that starts with https://.")

        self.url = url
        self._base = quote(parts.path.rstrip("/"), safe="/%")
        self._tls = (ssl_context or ssl.create_default_context()) if parts.scheme == "https" else None
        self._headers = {"Authorization": f"Bearer {api_key}"} if api_key else {}

    def send(
        self, method: str, path: str, headers: dict[str, str], body: bytes | None, timeout: float, stop: Stop
    ) -> Response:
        """Runs the request on another thread, because a socket's timeout limits neither DNS nor the sum of reads."""
        exchange = _Exchange(self._connection(timeout))

        def run() -> Response:
            # Only these errors are an outage. A signal handler may raise a TimeoutError in the waiting caller.
            try:
                return exchange.run(method, self._base + path, self._headers | headers, body)
            except OSError as error:
                raise TransientError(f"{self.url} did not respond ({error})") from None
            except http.client.HTTPException as error:
                # Its text can quote what the peer sent, and so the request.
                raise TransientError(f"{self.url} did not respond ({type(error).__name__})") from None

        try:
            try:
                response = in_thread(run)
            except NoThreadError:  # A release or a renewal must not fail for that.
                stop.add_done_callback(lambda _: exchange.hang_up())
                return run()
            either: list[Future[Any]] = [response, stop]
            futures.wait(either, timeout, futures.FIRST_COMPLETED)
            if response.done():
                return response.result()
            if stop.done():
                raise StoppedError
            raise TransientError(f"{self.url} did not respond within {timeout:.3g} s")
        finally:
            exchange.hang_up()

    def _connection(self, timeout: float) -> http.client.HTTPConnection:
        if self._tls:
            return http.client.HTTPSConnection(self._host, self._port, timeout=timeout, context=self._tls)
        return http.client.HTTPConnection(self._host, self._port, timeout=timeout)


class _Exchange:
    """One request, which another thread can end. The service then takes a waiter out of the queue."""

    def __init__(self, connection: http.client.HTTPConnection) -> None:
        self._connection = connection
        self._gate = threading.Lock()
        self._socket: socket.socket | None = None
        self._is_hung_up = False

    def run(self, method: str, path: str, headers: dict[str, str], body: bytes | None) -> Response:
        with contextlib.closing(self._connection) as connection:
            connection.connect()
            with self._gate:
                if self._is_hung_up:
                    raise ConnectionAbortedError
                self._socket = sock = connection.sock
            _open_sockets.add(sock)
            try:
                connection.request(method, path, body, headers)
                with connection.getresponse() as response:
                    content = response.read(_LARGEST_BODY)
                    if response.length and len(content) < _LARGEST_BODY:
                        raise http.client.IncompleteRead(b"")
                    return Response(response.status, response.getheader("Retry-After", ""), content)
            finally:
                _open_sockets.discard(sock)

    def hang_up(self) -> None:
        with self._gate, contextlib.suppress(OSError):
            self._is_hung_up = True
            if self._socket:
                # SSLSocket.shutdown would switch TLS off while the other thread may still write.
                socket.socket.shutdown(self._socket, socket.SHUT_RDWR)
