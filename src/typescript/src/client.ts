import { Endpoint } from "./endpoint.js";
import { LockLostError, LockUsageError } from "./errors.js";
import { type AcquiredLease, type Lease, RenewedLease } from "./lease.js";
import { Service } from "./service.js";
import { withOwnSignal } from "./signals.js";
import { checkOptions, type LockOptions, milliseconds, Terms, text } from "./terms.js";
import { Wait } from "./waiting.js";

/** Options for connecting to the lock service. */
export interface LockClientOptions {
  /** The service URL, without /v1. Default: the REDISLOCK_SERVER environment variable. */
  readonly url?: string | URL | undefined;
  /** The API key. Default: the REDISLOCK_API_KEY environment variable, if it's set. */
  readonly apiKey?: string | undefined;
  /** The request timeout in milliseconds, in addition to the time spent waiting for the lock. Default: 5,000. */
  readonly timeoutMs?: number | undefined;
}

type Work<T> = (lease: Lease) => T | PromiseLike<T>;

const longestTimeoutMs = 600_000;

/** A client for the lock service. You can share one instance across the application, and you don't need to close it. */
export class LockClient {
  readonly #service: Service;

  /** Validates the options without sending a request. */
  constructor(options: LockClientOptions = {}) {
    checkOptions(options, ["url", "apiKey", "timeoutMs"]);
    const url = options.url instanceof URL ? options.url.href : text("url", options.url ?? process.env.REDISLOCK_SERVER ?? "");
    const apiKey = text("apiKey", options.apiKey ?? process.env.REDISLOCK_API_KEY ?? "");
    const timeoutMs = milliseconds("timeoutMs", options.timeoutMs ?? 5000);
    if (!url) throw new LockUsageError("The lock service URL is missing. Pass url, or set REDISLOCK_SERVER.");
    if (timeoutMs === 0 || timeoutMs > longestTimeoutMs) {
      throw new LockUsageError(`timeoutMs must be greater than 0 and at most ${longestTimeoutMs}.`);
    }
    this.#service = new Service(new Endpoint(url, apiKey), timeoutMs);
  }

  /**
   * Acquires the lock, runs the work, releases the lock, and returns the result of the work. Locks are not reentrant.
   *
   * @param name The lock name, 1 to 1,024 bytes of UTF-8.
   * @throws LockConflictError, LockUnavailableError, or LockUsageError if the lock was not acquired. The work does not run.
   * @throws LockLostError if the lease was lost before the work completed. If the work also threw an error, that error is the `cause`.
   */
  async withLock<T>(name: string, ...rest: [work: Work<T>] | [options: LockOptions, work: Work<T>]): Promise<T> {
    const [options, work] = rest.length === 1 ? [{}, rest[0]] : rest;
    if (typeof work !== "function") throw new LockUsageError("The last argument of withLock must be a function.");
    const lease = await this.#acquire(name, options);

    let result: T;
    try {
      result = await work(lease);
    } catch (error) {
      const loss = await lease.end();
      throw loss && loss !== error ? new LockLostError(loss.message, { cause: error }) : error;
    }
    const loss = await lease.end();
    if (loss) throw loss;
    return result;
  }

  /**
   * Acquires the lock. The caller must release it, for example with `await using lease = await client.acquire(name)`.
   *
   * @param name The lock name, 1 to 1,024 bytes of UTF-8.
   * @throws LockConflictError, LockUnavailableError, or LockUsageError if the lock was not acquired.
   */
  acquire(name: string, options: LockOptions = {}): Promise<AcquiredLease> {
    return this.#acquire(name, options);
  }

  async #acquire(name: string, options: LockOptions): Promise<RenewedLease> {
    const terms = new Terms(name, options);
    const grant = await withOwnSignal(options.signal, (signal) => new Wait(this.#service, terms, signal).run());
    return new RenewedLease(this.#service, terms, grant);
  }
}
