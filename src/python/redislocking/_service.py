"""The calls of the lock service."""

import json
import time
import uuid
from typing import NoReturn

from ._answer import Answer
from ._errors import LockUsageError, TransientError, log
from ._expiry import Expiry, Stopwatch
from ._http import Endpoint
from ._terms import Terms
from ._threads import Stop

# Repeats the name, so that the service can restore it if a proxy has changed the path.
_NAME = "RedisLocking-Name"


class Service:
    def __init__(self, endpoint: Endpoint, timeout: float) -> None:
        self._endpoint = endpoint
        self.url = endpoint.url
        self.timeout = timeout
        # The default of Service:MaxWait, until the service names a smaller limit.
        self.max_wait = 60.0

    def acquire(self, terms: Terms, key: str, wait: float, timeout: float, stop: Stop) -> Answer:
        headers = {"Idempotency-Key": key, "Content-Type": "application/json", _NAME: terms.encoded_name}
        body = json.dumps(terms.body(wait)).encode()
        return self._call("POST", f"/v1/locks/{terms.encoded_name}", headers, body, timeout, stop)

    def withdraw(self, key: str) -> None:
        """Makes sure that a request holds nothing."""
        answer = self._call("DELETE", "/v1/request", {"Idempotency-Key": key}, None, self.timeout, Stop())
        if answer.status != 204:
            self.reject(answer)

    def echo_name(self, terms: Terms, stop: Stop) -> str:
        """The name as the service gets it, or nothing. To read the job with this name changes nothing."""
        headers = {_NAME: terms.encoded_name}
        return self._call("GET", f"/v1/jobs/{terms.encoded_name}", headers, None, self.timeout, stop).text("name")

    def renew(self, handle: str, ttl: float, timeout: float, stop: Stop) -> Expiry | None:
        """Returns None if the lease has ended."""
        answer = self._call("PUT", f"/v1/leases/{handle}", {}, None, timeout, stop)
        if answer.status == 410:
            return None
        return (answer.status == 200 and answer.expiry(ttl)) or self.reject(answer)

    def release(self, name: str, handle: str, patience: float) -> bool:
        """Returns False if the lease had ended. Without an answer it returns True, and the lease ends by its TTL."""
        # With the key, a repeated release is answered as the first one was.
        headers = {"Idempotency-Key": str(uuid.uuid4())}
        deadline = time.monotonic() + patience
        while True:
            try:
                answer = self._call("DELETE", f"/v1/leases/{handle}", headers, None, self.timeout, Stop())
                if answer.status not in (204, 410):
                    self.reject(answer)
                return answer.status == 204
            except (TransientError, LockUsageError) as failure:
                if isinstance(failure, LockUsageError) or time.monotonic() + failure.pause >= deadline:
                    log.warning("Lock %r might remain held until its TTL expires: %s", name, failure)
                    return True
                time.sleep(failure.pause)

    def reject(self, answer: Answer) -> NoReturn:
        """Raises the error for an answer that the caller cannot use."""
        reason = f"{self.url} {answer.describe()}"
        # Some proxies answer 404 while no server is ready.
        if answer.status < 300 or answer.status >= 500 or answer.status in (404, 408, 409, 410, 429):
            raise TransientError(reason, answer.retry_after)
        raise LockUsageError(f"{reason}.")

    def _call(
        self, method: str, path: str, headers: dict[str, str], body: bytes | None, timeout: float, stop: Stop
    ) -> Answer:
        sent = Stopwatch()
        return Answer(self._endpoint.send(method, path, headers, body, timeout, stop), sent)
