"""The entry point."""

import os
import ssl
from datetime import timedelta
from typing import Literal

from ._errors import LockUsageError
from ._http import Endpoint
from ._lock import Lock
from ._service import Service
from ._terms import Terms, default_owner, seconds

_LONGEST_TIMEOUT = 600


class LockClient:
    """A client for the lock service. It has no persistent connection, and threads and tasks can share it."""

    def __init__(
        self,
        url: str | None = None,
        *,
        api_key: str | None = None,
        timeout: float | timedelta = 5,
        ssl_context: ssl.SSLContext | None = None,
    ) -> None:
        """Validates the arguments without sending a request.

        Args:
            url: The service URL, without /v1. Default: the REDISLOCK_SERVER environment variable.
            api_key: The API key. Default: the REDISLOCK_API_KEY environment variable, if it's set.
            timeout: The request timeout in seconds, in addition to the time spent waiting for the lock.
            ssl_context: The TLS settings for a private CA or a client certificate. Default: the system's CAs.
        """
        url = _read_setting("url", url, "REDISLOCK_SERVER")
        api_key = _read_setting("api_key", api_key, "REDISLOCK_API_KEY")
        timeout = seconds("timeout", timeout)
        if not url:
            raise LockUsageError("The lock service URL is missing. Pass url, or set REDISLOCK_SERVER.")
        if not 0 < timeout <= _LONGEST_TIMEOUT:
            raise LockUsageError(f"timeout must be greater than 0 and at most {_LONGEST_TIMEOUT} seconds.")
        self._service = Service(Endpoint(url, api_key, ssl_context), timeout)

    def lock(
        self,
        name: str,
        *,
        ttl: float | timedelta = 30,
        wait: float | timedelta = 0,
        owner: str | None = None,
        mode: Literal["exclusive", "read", "write"] | None = None,
        permits: int | None = None,
        min_hold: float | timedelta | None = None,
    ) -> Lock:
        """Returns a context manager that acquires the lock for a `with` or `async with` block.

        If the lock can't be acquired, entering the block raises LockConflictError, LockUnavailableError, or
        LockUsageError. If the lease was lost, leaving the block raises LockLostError. Losing the lease also cancels
        the body of an `async with` block. Locks are not reentrant.

        Args:
            name: The lock name, 1 to 1,024 bytes of UTF-8.
            ttl: The time in seconds until the lock expires unless it's renewed, 0.1 to 86,400. Renewal is automatic,
                so the TTL doesn't limit how long the block can run.
            wait: The time in seconds to wait while the lock is held or the service is unavailable. Can be math.inf.
            owner: A label that identifies the holder, 1 to 128 characters. Default: machine/pid.
            mode: "read" or "write" for a reader-writer lock. Default: a mutex.
            permits: The maximum number of concurrent holders. Makes the lock a semaphore, which has no mode.
            min_hold: The minimum hold time in seconds, measured from acquisition, even if the block exits earlier.
        """
        terms = Terms(
            name=name,
            ttl=seconds("ttl", ttl),
            wait=seconds("wait", wait),
            owner=default_owner() if owner is None else owner,
            mode=mode,
            permits=permits,
            min_hold=None if min_hold is None else seconds("min_hold", min_hold),
        )
        return Lock(self._service, terms)


def _read_setting(option: str, argument: object, variable: str) -> str:
    """Returns the argument, or the environment variable if the argument is None, without surrounding whitespace."""
    value = os.environ.get(variable, "") if argument is None else argument

    # A lazy string, such as Django's, isn't a str, but its strip method returns one.
    stripped = value.strip() if hasattr(value, "strip") else value
    if not isinstance(stripped, str):
        # The message omits the value, which might be a secret.
        raise LockUsageError(f"{option} must be a str; its type is {type(value).__name__}.")
    return stripped
