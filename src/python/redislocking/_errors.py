"""One exception for each way in which a lock can fail. No message contains the API key or the handle of a lease."""

import logging
import random

log = logging.getLogger("redislocking")


class LockError(Exception):
    """The base of the four exceptions of this package."""


class LockConflictError(LockError):
    """Somebody else held the lock for the whole wait. The block did not run."""


class LockUnavailableError(LockError):
    """The service or its Redis did not answer in time, so it is unknown who holds the lock. The block did not run."""


class LockLostError(LockError):
    """The lease ended before the block did. Somebody else may have held the lock meanwhile."""


class LockUsageError(LockError, ValueError):
    """An argument, the address or the API key is wrong. Trying again does not help."""


class TransientError(Exception):
    """A request failed in a way that may pass. It is unknown whether the service carried it out."""

    def __init__(self, reason: str, retry_after: float | None = None) -> None:
        super().__init__(reason)
        # The random part keeps the clients of a restarted server from returning all at once.
        self.pause = (retry_after or 0) + random.uniform(0.1, 0.4)
