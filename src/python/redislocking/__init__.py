"""Distributed locks with fencing tokens: the client of the RedisLocking lock service."""

from ._client import LockClient
from ._errors import LockConflictError, LockError, LockLostError, LockUnavailableError, LockUsageError
from ._lease import Lease
from ._lock import Lock

__all__ = [
    "Lease",
    "Lock",
    "LockClient",
    "LockConflictError",
    "LockError",
    "LockLostError",
    "LockUnavailableError",
    "LockUsageError",
]
