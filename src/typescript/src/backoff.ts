const initialDelayMs = 100;

/** Exponential backoff. The jitter prevents clients that failed together from retrying together. */
export class Backoff {
  #limitMs = initialDelayMs;

  constructor(private readonly maxDelayMs: number) {}

  nextDelayMs(): number {
    const delayMs = (this.#limitMs * (1 + Math.random())) / 2;
    this.#limitMs = Math.min(2 * this.#limitMs, this.maxDelayMs);
    return delayMs;
  }

  reset(): void {
    this.#limitMs = initialDelayMs;
  }
}
