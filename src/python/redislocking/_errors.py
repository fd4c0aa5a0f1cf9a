"""The exceptions that the client raises. No message contains the API key or a lease handle."""

import logging
import random

log = logging.getLogger("redislocking")


class LockError(Exception):
    """The base class for the exceptions that this package raises."""


class LockConflictError(LockError):
    """Another caller held the lock for the entire wait. The block did not run."""


class LockUnavailableError(LockError):
    """The service or Redis did not respond in time, so the state of the lock is unknown. The block did not run."""


class LockLostError(LockError):
    """The lease was lost before the block exited. Another caller might have acquired the lock in the meantime."""


class LockUsageError(LockError, ValueError):
    """An argument, the URL, or the API key is invalid. Retrying does not resolve the error."""


class TransientError(Exception):
    """A request failed in a way that may pass. It is unknown whether the service carried it out."""

    def __init__(self, reason: str, retry_after: float | None = None) -> None:
        super().__init__(reason)
        # The random part keeps the clients of a restarted server from returning all at once.
        self.pause = (retry_after or 0) + random.uniform(0.1, 0.4)
