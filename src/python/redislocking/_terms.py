"""What a caller asks for. The service checks the ranges and names them in its answer."""

import os
import re
import socket
from dataclasses import dataclass
from datetime import timedelta
from urllib.parse import quote

from ._errors import LockUsageError

_LONGEST_NAME = 1024

# An empty segment, a segment of dots, or a character that changes its meaning when a path is decoded.
_FRAGILE = re.compile(r"(^|/)\.{0,2}/|/\.{1,2}$|[%?#;\\\x00-\x1f]")


@dataclass(frozen=True)
class Terms:
    name: str
    ttl: float
    wait: float
    owner: str
    mode: str | None
    permits: int | None
    min_hold: float | None

    def __post_init__(self) -> None:
        try:
            is_valid = isinstance(self.name, str) and 1 <= len(self.name.encode()) <= _LONGEST_NAME
        except UnicodeEncodeError:
            is_valid = False
        if not is_valid:
            raise LockUsageError("The lock name must be a str of 1 to 1,024 bytes of UTF-8.")
        if self.name in (".", "..") or "\0" in self.name:
            raise LockUsageError("The lock name cannot be '.' or '..', or contain NUL, because it is sent in a URL.")
        _check_serializable("owner", self.owner, "a str")
        _check_serializable("mode", self.mode, "a str")
        _check_serializable("permits", self.permits, "an int")

    @property
    def encoded_name(self) -> str:
        return quote(self.name, safe="")

    @property
    def has_fragile_name(self) -> bool:
        """Whether a proxy that takes a base path off may change the name."""
        return _FRAGILE.search(self.name) is not None

    def body(self, wait: float) -> dict[str, object]:
        members = {
            "ttl": _duration(self.ttl),
            "wait": _duration(wait),
            "owner": self.owner,
            "mode": self.mode,
            "permits": self.permits,
            "minHold": None if self.min_hold is None else _duration(self.min_hold),
        }
        return {member: value for member, value in members.items() if value is not None}


def seconds(option: str, value: float | timedelta) -> float:
    number = value.total_seconds() if isinstance(value, timedelta) else value
    if isinstance(number, bool) or not isinstance(number, int | float) or not number >= 0:
        raise LockUsageError(f"{option} must be a timedelta or a number of seconds, 0 or more; received {value!r}.")
    return number


def default_owner() -> str:
    return f"{socket.gethostname()[:100]}/{os.getpid()}"


def _check_serializable(option: str, value: object, expected: str) -> None:
    """Rejects a value that isn't a JSON scalar. The service validates all other values."""
    if value is not None and not isinstance(value, str | int | float):
        raise LockUsageError(f"{option} must be {expected}; its type is {type(value).__name__}.")


def _duration(length: float) -> str:
    return f"{length * 1000:.0f}ms"
