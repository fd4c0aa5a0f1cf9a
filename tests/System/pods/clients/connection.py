"""A plain HTTP client, which repeats nothing by itself."""

import contextlib
import http.client
import json
import os
import sys
from dataclasses import dataclass
from typing import Any

from observation import count


@dataclass(frozen=True)
class Answer:
    """The status is 0 if no answer has come."""

    status: int
    body: Any
    problem: str = ""

    def __str__(self) -> str:
        return f"{self.status} {self.problem}".strip()


class Connection:
    def __init__(self, *, is_kept: bool = True) -> None:
        self._is_kept = is_kept
        self._http = http.client.HTTPConnection(sys.argv[1].removeprefix("http://"), timeout=60)

    def send(self, method: str, path: str, body: object = None, headers: dict[str, str] | None = None) -> Answer:
        headers = {"Content-Type": "application/json", **(headers or {})}
        if api_key := os.environ.get("REDISLOCK_API_KEY"):
            headers["Authorization"] = f"Bearer {api_key}"
        count("requests")
        try:
            # As bytes, the body leaves in one packet with the headers.
            self._http.request(method, path, None if body is None else json.dumps(body).encode(), headers)
            response = self._http.getresponse()
            text = response.read()
        except (OSError, http.client.HTTPException) as error:
            self._http.close()
            return Answer(0, None, type(error).__name__)
        if not self._is_kept:
            self._http.close()

        # nginx answers with a page.
        content: Any = {}
        with contextlib.suppress(ValueError):
            content = json.loads(text)
        problem = content.get("type", "").split(":")[-1] if response.status >= 400 else ""
        return Answer(response.status, content, problem)
