import { isFailedRequest, LockLostError, TransientError } from "./errors.js";
import { type Expiry, longestSleepMs } from "./expiry.js";
import { releases } from "./rooms.js";
import type { Grant, Service } from "./service.js";
import { sleep } from "./sleep.js";
import type { Terms } from "./terms.js";

/** A lease on a lock, renewed in the background until it's released or lost. */
export interface Lease {
  /** The name of the lock. */
  readonly name: string;
  /** The fencing token, which increases with each acquisition of the lock. Send it with your writes. */
  readonly token: number;
  /** Whether the lease is still considered held. Checks the clock without sending a request. After it returns false, it never returns true. */
  readonly isHeld: boolean;
  /** Aborts with a `LockLostError` when the lease is lost. A blocked event loop delays the abort event, but not `throwIfLost`. */
  readonly signal: AbortSignal;
  /** Throws a `LockLostError` unless the lease is held. Call it before each step that needs the lock. */
  readonly throwIfLost: () => void;
}

declare global {
  // Only `esnext.disposable` declares the symbol. This declaration lets a project that doesn't load that `lib` use the package's types.
  interface SymbolConstructor {
    readonly asyncDispose: unique symbol;
  }
}

/** A lease that you release with `release` or `await using`. Its renewals keep the process running until it's released or lost. */
export interface AcquiredLease extends Lease {
  /** Releases the lock. Rejects with a `LockLostError` if the lease was lost. Subsequent calls only wait for the first call to complete. */
  readonly release: () => Promise<void>;
  [Symbol.asyncDispose](): Promise<void>;
}

const takenAway = "it was force-released, or its TTL expired";
const noAttempt = "the process was paused, or its event loop was blocked";

/** Less than the smallest margin of an expiry. */
const shortestAttemptMs = 5;

export class RenewedLease implements AcquiredLease {
  readonly name: string;
  readonly token: number;
  readonly #service: Service;
  readonly #terms: Terms;
  readonly #grant: Grant;
  readonly #lost = new AbortController();
  /** Aborts at a loss too, and at the release. */
  readonly #ended = new AbortController();
  #expiry: Expiry;
  #lastFailure = noAttempt;
  #releasing: Promise<LockLostError | undefined> | undefined;

  constructor(service: Service, terms: Terms, grant: Grant) {
    this.name = terms.name;
    this.token = grant.token;
    this.#service = service;
    this.#terms = terms;
    this.#grant = grant;
    this.#expiry = grant.expiry;
    this.#keep().catch((error: unknown) => {
      this.#lose(`its renewal failed with ${String(error)}`);
    });
  }

  get isHeld(): boolean {
    this.#checkClock();
    return !this.#ended.signal.aborted;
  }

  get signal(): AbortSignal {
    this.#checkClock();
    return this.#lost.signal;
  }

  // These two are no methods, so that a caller can take them out of the lease.
  readonly throwIfLost = (): void => {
    this.#checkClock();
    this.#ended.signal.throwIfAborted();
  };

  readonly release = async (): Promise<void> => {
    const isFirst = !this.#releasing;
    const loss = await this.end();
    if (loss && isFirst) throw loss;
  };

  [Symbol.asyncDispose](): Promise<void> {
    return this.release();
  }

  /** Releases the lease. Returns the loss, if the lease ended before the first call. */
  end(): Promise<LockLostError | undefined> {
    return (this.#releasing ??= this.#release());
  }

  async #release(): Promise<LockLostError | undefined> {
    const loss = this.isHeld ? undefined : (this.#ended.signal.reason as LockLostError);
    this.#ended.abort(this.#lossOf("it was already released"));
    const { url, timeoutMs } = this.#service;
    const wasThere = await releases.enter(url, async (ticket) => {
      await ticket.wait(Math.min(this.#expiry.leftMs / 2, timeoutMs));
      // Repetitions end before the lease does, so that its expiry is not mistaken for a loss.
      return this.#service.release(this.#terms, this.#grant, Math.min(this.#expiry.leftMs, 2 * timeoutMs));
    });
    return loss ?? (wasThere ? undefined : this.#lossOf(takenAway));
  }

  async #keep(): Promise<void> {
    while (this.isHeld) {
      const dueInMs = this.#expiry.untilRenewalMs;
      await (dueInMs > 0 ? sleep(Math.min(dueInMs, longestSleepMs), this.#ended.signal) : this.#renew());
    }
  }

  async #renew(): Promise<void> {
    // A request that hangs must leave time for another one, and must not delay the news of a loss.
    const timeoutMs = Math.min(this.#service.timeoutMs, this.#expiry.ttlMs / 3, this.#expiry.leftMs);
    try {
      const expiry = await this.#service.renew(this.#grant, Math.max(timeoutMs, shortestAttemptMs), this.#ended.signal);
      if (expiry) [this.#expiry, this.#lastFailure] = [expiry, noAttempt];
      else this.#lose(takenAway);
    } catch (error) {
      // A refusal may pass too, for example while the servers get a new file of API keys.
      if (!isFailedRequest(error)) throw error;
      this.#lastFailure = error.message.replace(/\.$/, "");
      const pauseMs = error instanceof TransientError ? error.pauseMs : longestSleepMs;
      await sleep(Math.max(Math.min(pauseMs, this.#expiry.leftMs / 2), shortestAttemptMs), this.#ended.signal);
    }
  }

  #checkClock(): void {
    if (this.#expiry.leftMs <= 0) this.#lose(`it was not renewed within its TTL: ${this.#lastFailure}`);
  }

  #lose(why: string): void {
    if (this.#ended.signal.aborted) return;
    const loss = this.#lossOf(why);
    this.#ended.abort(loss);
    this.#lost.abort(loss);
  }

  #lossOf(why: string): LockLostError {
    return new LockLostError(`Lock ${this.#terms.label} is lost: ${why}.`);
  }
}
