"""How long a holder may rely on its lease."""

import time
from dataclasses import dataclass

# Timers stand still while the machine is suspended, so no sleep of a holder is longer than this.
LONGEST_SLEEP = 1.0


class Stopwatch:
    """Counts by two clocks: the monotonic one misses a suspension, and the wall clock can be set back."""

    def __init__(self) -> None:
        self._monotonic = time.monotonic()
        self._wall = time.time()

    def elapsed(self) -> float:
        return max(time.monotonic() - self._monotonic, time.time() - self._wall)


@dataclass(frozen=True)
class Expiry:
    """The end of a lease, counted from before the request was sent. Redis therefore keeps it at least as long."""

    sent: Stopwatch
    expires_in: float
    ttl: float

    def left(self) -> float:
        """The seconds for which the lease is safe. The margin allows for a late timer and a faster clock in Redis."""
        margin = min(max(self.ttl / 20, 0.01), 1.0)
        return self.expires_in - margin - self.sent.elapsed()

    def until_renewal(self) -> float:
        """The seconds until a third of the TTL is used."""
        return self.expires_in - self.ttl * 2 / 3 - self.sent.elapsed()
