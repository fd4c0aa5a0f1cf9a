"""Redis and the lock service as processes on loopback ports, which stay the same over a restart."""

import hashlib
import http.client
import json
import os
import signal
import socket
import subprocess
import time
import uuid
from collections.abc import Callable, Collection
from pathlib import Path
from typing import Any
from urllib.parse import quote

ROOT = Path(__file__).parents[3]
API_KEY = "rlk_" + "test" * 11
PATIENCE = 60.0


def eventually(condition: Callable[[], object], what: str) -> None:
    deadline = time.monotonic() + PATIENCE
    while not condition():
        assert time.monotonic() < deadline, f"It did not happen that {what}."
        time.sleep(0.05)


def built(project: str, assembly: str) -> list[str]:
    path = ROOT / "src" / project / "bin/Release/net11.0" / assembly
    assert path.exists(), f"{path} is missing. Run tests/run.sh clients without --no-build."
    return ["dotnet", str(path)]


class Server:
    _process: subprocess.Popen[bytes]

    def __init__(self, folder: Path) -> None:
        self._folder = folder
        # This socket does not listen. It keeps the system from giving the port away while the server is down.
        self._reservation = socket.socket()
        self._reservation.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        self._reservation.bind(("127.0.0.1", 0))
        self.port: int = self._reservation.getsockname()[1]

    def start(self) -> None:
        log = self._folder / f"{self.port}.log"
        with log.open("ab") as output:
            self._process = subprocess.Popen(self._command(), cwd=self._folder, stdout=output, stderr=output)
        eventually(lambda: self._process.poll() is not None or self.is_ready(), f"the server of {log} started")
        assert self._process.poll() is None, log.read_text()

    def stop(self, how: signal.Signals) -> None:
        self._process.send_signal(how)
        self._process.wait(PATIENCE)

    def ensure_running(self) -> None:
        if not hasattr(self, "_process") or self._process.poll() is not None:
            self.start()
        eventually(self.is_ready, "the server was ready")

    def close(self) -> None:
        if hasattr(self, "_process"):
            self.stop(signal.SIGKILL)
        self._reservation.close()

    def is_ready(self) -> bool:
        raise NotImplementedError

    def _command(self) -> list[str]:
        raise NotImplementedError


class Redis(Server):
    def is_ready(self) -> bool:
        try:
            with socket.create_connection(("127.0.0.1", self.port), PATIENCE) as connection:
                connection.sendall(b"PING\r\n")
                return connection.recv(100).startswith(b"+PONG")
        except OSError:
            return False

    def hold(self, names: Collection[str]) -> None:
        """Takes many mutexes as somebody else, at a small part of the cost of as many requests to the service."""
        commands = "".join(f"SET locks:{{{name}}} v1/other/1/000000/1 EX 300\r\n" for name in names)
        with socket.create_connection(("127.0.0.1", self.port), PATIENCE) as connection:
            connection.sendall(commands.encode())
            with connection.makefile("rb") as replies:
                assert [replies.readline() for _ in names] == [b"+OK\r\n"] * len(names)

    def _command(self) -> list[str]:
        return ["redis-server", "--bind", "127.0.0.1", "--port", str(self.port), "--appendonly", "yes", "--save", ""]


class Service(Server):
    def __init__(self, folder: Path, redis: Redis, *settings: str) -> None:
        super().__init__(folder)
        self.url = f"http://127.0.0.1:{self.port}"
        self._settings = [
            f"urls={self.url}",
            f"Redis:ConnectionString=127.0.0.1:{redis.port}",
            "Service:ApiKeys:0:Name=tests",
            f"Service:ApiKeys:0:Hash=sha256:{hashlib.sha256(API_KEY.encode()).hexdigest()}",
            "Service:ApiKeys:0:Scopes:0=admin",
            *settings,
        ]

    def is_ready(self) -> bool:
        """Uses each call of a client once, because its first use can take seconds on a busy machine."""
        try:
            status, lease = self.call("POST", f"/v1/locks/{uuid.uuid4()}", {"wait": "0s"})
            if status != 201:
                return False
            return [self.call(method, f"/v1/leases/{lease['lease']}")[0] for method in ("PUT", "DELETE")] == [200, 204]
        except OSError:
            return False

    def call(self, method: str, path: str, body: object = None) -> tuple[int, Any]:
        connection = http.client.HTTPConnection("127.0.0.1", self.port, timeout=PATIENCE)
        try:
            headers = {"X-Api-Key": API_KEY, "Content-Type": "application/json", "Idempotency-Key": str(uuid.uuid4())}
            connection.request(method, path, None if body is None else json.dumps(body), headers)
            response = connection.getresponse()
            content = response.read()
            return response.status, json.loads(content) if "json" in response.getheader("Content-Type", "") else None
        finally:
            connection.close()

    def take(self, name: str) -> dict[str, Any]:
        """Takes the lock as somebody else."""
        status, lease = self.call("POST", _path_of(name), {"ttl": "10m"})
        assert status == 201, lease
        return dict(lease)

    def release(self, lease: dict[str, Any]) -> None:
        assert self.call("DELETE", f"/v1/leases/{lease['lease']}")[0] == 204

    def force(self, name: str) -> None:
        assert self.call("DELETE", _path_of(name))[0] == 200

    def find(self, name: str) -> dict[str, Any]:
        """The state of the lock. Empty if it is free."""
        status, lock = self.call("GET", _path_of(name))
        assert status in (200, 404), lock
        return dict(lock) if status == 200 else {}

    def await_waiter(self, name: str) -> None:
        eventually(lambda: self.find(name).get("waiters"), "the client waited")

    def _command(self) -> list[str]:
        return built("RedisLocking.Server", "RedisLocking.Server.dll") + [f"--{one}" for one in self._settings]


def environment(url: str, api_key: str = API_KEY) -> dict[str, str]:
    """The variables of a client. No other setting of this machine may send it elsewhere."""
    kept = {
        name: value
        for name, value in os.environ.items()
        if not name.upper().startswith(("REDISLOCK_", "CONNECTIONSTRINGS")) and not name.upper().endswith("_PROXY")
    }
    return kept | {"REDISLOCK_SERVER": url, "REDISLOCK_API_KEY": api_key}


def _path_of(name: str) -> str:
    return "/v1/locks/" + quote(name, safe="")
