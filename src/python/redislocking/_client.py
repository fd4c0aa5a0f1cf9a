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
    """A client of the lock service. It holds no connection, and all threads and tasks can share it."""

    def __init__(
        self,
        url: str | None = None,
        *,
        api_key: str | None = None,
        timeout: float | timedelta = 5,
        ssl_context: ssl.SSLContext | None = None,
    ) -> None:
        """Checks the arguments, and sends no request.

        Args:
            url: The address of the service. Default: the variable REDISLOCK_SERVER.
            api_key: Default: the variable REDISLOCK_API_KEY, or none.
            timeout: The seconds that a request may take in addition to its wait.
            ssl_context: For a private CA or a client certificate. Default: the system's CAs.
        """
        url = _read_setting("url", url, "REDISLOCK_SERVER")
        api_key = _read_setting("api_key", api_key, "REDISLOCK_API_KEY")
        timeout = seconds("timeout", timeout)
        if not url:
            raise LockUsageError("Pass the address of the lock service, or set REDISLOCK_SERVER.")
        if not 0 < timeout <= _LONGEST_TIMEOUT:
            raise LockUsageError(f"timeout must be more than 0 and at most {_LONGEST_TIMEOUT} seconds.")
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
        """Returns the context manager that holds the lock during a `with` or `async with` block.

        Entering the block raises LockConflictError, LockUnavailableError or LockUsageError. Leaving it raises
        LockLostError if the lease was lost. A loss also cancels the body of `async with`. Locks are not reentrant.

        Args:
            name: 1 to 1,024 bytes of UTF-8.
            ttl: The seconds for which the lock outlives a crash, 0.1 to 86,400. It does not limit the block.
            wait: The seconds to wait while somebody else holds the lock or the service is away. May be math.inf.
            owner: A label that identifies the holder, 1 to 128 characters. Default: machine/pid.
            mode: "read" or "write" for a readers-writer lock. Default: a mutex.
            permits: How many may hold the lock at the same time. This makes it a semaphore, which has no mode.
            min_hold: The seconds after its grant for which the lock stays taken, even if the block ends earlier.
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
