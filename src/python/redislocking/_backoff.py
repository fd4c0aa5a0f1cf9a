"""Calculates the delays between retries."""

import random

_INITIAL_DELAY = 0.1


class Backoff:
    """Exponential backoff. The jitter prevents clients that failed together from retrying together."""

    def __init__(self, max_delay: float) -> None:
        self._max_delay = max_delay
        self._limit = _INITIAL_DELAY

    def next_delay(self) -> float:
        delay = random.uniform(self._limit / 2, self._limit)
        self._limit = min(2 * self._limit, self._max_delay)
        return delay

    def reset(self) -> None:
        self._limit = _INITIAL_DELAY
