/** Timers stand still while the machine is suspended, so no sleep of a holder is longer than this. */
export const longestSleepMs = 1000;

/** Counts by two clocks: the monotonic one misses a suspension of the machine, and the wall clock can be set back. */
export class Stopwatch {
  readonly #monotonic = performance.now();
  readonly #wall = Date.now();

  get elapsedMs(): number {
    return Math.max(performance.now() - this.#monotonic, Date.now() - this.#wall);
  }
}

/** The end of a lease, counted from before the request was sent. Redis therefore keeps the lease at least as long. */
export class Expiry {
  constructor(
    private readonly sent: Stopwatch,
    private readonly expiresInMs: number,
    readonly ttlMs: number,
  ) {}

  /** How long the lease is safe. The margin allows for a late timer and a faster clock in Redis. */
  get leftMs(): number {
    const margin = Math.min(Math.max(this.ttlMs / 20, 10), 1000);
    return this.expiresInMs - margin - this.sent.elapsedMs;
  }

  /** How long it is until a third of the TTL is used. */
  get untilRenewalMs(): number {
    return this.expiresInMs - (this.ttlMs * 2) / 3 - this.sent.elapsedMs;
  }
}
