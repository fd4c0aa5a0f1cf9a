import { Endpoint } from "./endpoint.js";
import { LockLostError, LockUsageError } from "./errors.js";
import { type AcquiredLease, type Lease, RenewedLease } from "./lease.js";
import { Service } from "./service.js";
import { withOwnSignal } from "./signals.js";
import { checkOptions, type LockOptions, milliseconds, Terms, text } from "./terms.js";
import { Wait } from "./waiting.js";

/** Where the lock service is. */
export interface LockClientOptions {
  /** The address of the service. Default: the variable REDISLOCK_SERVER. */
  readonly url?: string | URL | undefined;
  /** Default: the variable REDISLOCK_API_KEY, or none. */
  readonly apiKey?: string | undefined;
  /** How long a request may take in addition to its wait. Default: 5,000. */
  readonly timeoutMs?: number | undefined;
}

type Work<T> = (lease: Lease) => T | PromiseLike<T>;

const longestTimeoutMs = 600_000;

/** A client of the lock service. The whole program can share it, and it needs no closing. */
export class LockClient {
  readonly #service: Service;

  /** Checks the options, and sends no request. */
  constructor(options: LockClientOptions = {}) {
    checkOptions(options, ["url", "apiKey", "timeoutMs"]);
    const url = options.url instanceof URL ? options.url.href : text("url", options.url ?? process.env.REDISLOCK_SERVER ?? "");
    const apiKey = text("apiKey", options.apiKey ?? process.env.REDISLOCK_API_KEY ?? "");
    const timeoutMs = milliseconds("timeoutMs", options.timeoutMs ?? 5000);
    if (!url) throw new LockUsageError("Pass the address of the lock service as url, or set REDISLOCK_SERVER.");
    if (timeoutMs === 0 || timeoutMs > longestTimeoutMs) {
      throw new LockUsageError(`timeoutMs must be more than 0 and at most ${longestTimeoutMs}.`);
    }
    this.#service = new Service(new Endpoint(url, apiKey), timeoutMs);
  }

  /**
   * Holds the lock while the work runs, and returns the result of the work. Locks are not reentrant.
   *
   * @param name 1 to 1,024 bytes of UTF-8.
   * @throws LockConflictError, LockUnavailableError or LockUsageError if the work did not run.
   * @throws LockLostError if the lease ended before the work did. An error of the work is then its `cause`.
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
   * Takes the lock. The caller releases it: `await using lease = await client.acquire(name)`.
   *
   * @param name 1 to 1,024 bytes of UTF-8.
   * @throws LockConflictError, LockUnavailableError or LockUsageError.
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
