"""What the service answered."""

import json
import math
from typing import Any

from ._expiry import Expiry, Stopwatch
from ._http import Response

_PROBLEM = "urn:redislocking:problem:"
_LONGEST_RETRY_AFTER = 60.0


class Answer:
    def __init__(self, response: Response, sent: Stopwatch) -> None:
        try:
            body = json.loads(response.body)
        except ValueError:
            body = None
        self._body: dict[str, Any] = body if isinstance(body, dict) else {}
        self._sent = sent
        self.status = response.status
        is_seconds = response.retry_after.isdecimal()
        self.retry_after = min(float(response.retry_after), _LONGEST_RETRY_AFTER) if is_seconds else None

    @property
    def problem(self) -> str:
        """The code of a problem of the lock service. Empty for any other answer."""
        kind = self.text("type")
        return kind.removeprefix(_PROBLEM) if kind.startswith(_PROBLEM) else ""

    def text(self, member: str) -> str:
        value = self._body.get(member)
        return value if isinstance(value, str) else ""

    def number(self, member: str) -> float | None:
        value = self._body.get(member)
        return value if isinstance(value, int | float) and math.isfinite(value) else None

    def expiry(self, ttl: float) -> Expiry | None:
        expires_in = self.number("expiresIn")
        return None if expires_in is None else Expiry(self._sent, expires_in, ttl)

    def describe(self) -> str:
        """Quotes only the lock service. The error page of a proxy may repeat the path, and so the handle."""
        if self.problem:
            return f"returned {self.status}: {(self.text('detail') or self.problem).rstrip('.')}"
        if 300 <= self.status < 400:
            return f"returned a redirect ({self.status}), which the client does not follow. Use the final URL"
        return f"returned {self.status}, but the response is not a valid lock service response"
