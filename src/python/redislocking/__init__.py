"""A client for the RedisLocking lock service, which provides distributed locks with fencing tokens."""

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
