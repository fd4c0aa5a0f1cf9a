"""Programs that hold a lock. Each prints `held TOKEN`, works until it reads a line, and ends as redislock does."""

import json
import os
import select
import signal
import subprocess
import sys
import tempfile
from enum import Enum
from pathlib import Path

from servers import PATIENCE, built

LIBRARIES = ["python", "asyncio", "typescript"]
CLIENTS = [*LIBRARIES, "redislock"]


class Outcome(Enum):
    DONE = 0
    WORK_FAILED = 1
    MISTAKE = 64
    UNAVAILABLE = 69
    CONFLICT = 75
    LOST = 76
    CANCELLED = 128 + signal.SIGTERM


_KEY_REFUSED = 77


def installation() -> Path:
    """The folder outside the repository into which tests/run.sh clients has installed the packed clients."""
    assert "CLIENTS_INSTALLATION" in os.environ, "Run these tests with tests/run.sh clients."
    return Path(os.environ["CLIENTS_INSTALLATION"])


def python() -> str:
    return str(installation() / "venv/bin/python")


def command_of(client: str, name: str, options: dict[str, object]) -> list[str]:
    """Durations in the options are seconds."""
    if client == "redislock":
        units = {"ttl": "s", "wait": "s", "min_hold": "s"}
        flags = [f"--{key.replace('_', '-')}={value}{units.get(key, '')}" for key, value in options.items()]
        work = ["sh", "-c", 'echo "held $REDISLOCK_TOKEN"; read -r line']
        tool = built("RedisLocking.Cli", "redislock.dll")
        return [*tool, "run", f"--key={name}", "--grace=100ms", "--timeout=5s", *flags, "--", *work]
    request = json.dumps({"name": name, **options})
    if client == "typescript":
        return ["node", "dist/holder.js", request]
    return [python(), "holder.py", client, request]


class Holder:
    def __init__(self, command: list[str], environment: dict[str, str]) -> None:
        self._errors = tempfile.TemporaryFile()  # noqa: SIM115 (close() closes it)
        self._process = subprocess.Popen(
            command,
            cwd=installation(),
            env=environment,
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=self._errors,
            bufsize=0,
        )
        self.pid = self._process.pid

    @property
    def errors(self) -> str:
        return os.pread(self._errors.fileno(), 1 << 20, 0).decode(errors="replace")

    def token(self) -> int:
        """Waits until the work has begun."""
        line = self._read_line()
        assert line.startswith("held "), f"The work did not begin: {self.errors}"
        return int(line.split()[1])

    def has_begun(self) -> bool:
        assert self._process.stdout
        return bool(select.select([self._process.stdout], [], [], 0)[0])

    def finish(self, last_step: str = "end") -> Outcome:
        """Lets the work take a last step and end."""
        assert self._process.stdin
        assert self._process.poll() is None, f"It has already ended: {self.errors}"
        self._process.stdin.write(f"{last_step}\n".encode())
        return self.outcome()

    def run(self) -> Outcome:
        self.token()
        return self.finish()

    def refusal(self) -> Outcome:
        """The outcome of a program whose work must not begin."""
        assert self._read_line() == "", "The work began."
        return self.outcome()

    def outcome(self) -> Outcome:
        code = self._process.wait(PATIENCE)
        return Outcome.MISTAKE if code == _KEY_REFUSED else Outcome(128 - code if code < 0 else code)

    def send(self, number: signal.Signals) -> None:
        self._process.send_signal(number)

    def close(self) -> None:
        with self._process, self._errors:
            self._process.kill()
            sys.stderr.write(self.errors)  # pytest shows it if the test has failed.

    def _read_line(self) -> str:
        assert self._process.stdout
        assert select.select([self._process.stdout], [], [], PATIENCE)[0], f"It printed nothing: {self.errors}"
        line: bytes = self._process.stdout.readline()
        return line.decode()
