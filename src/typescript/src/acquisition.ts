import { randomUUID } from "node:crypto";
import type { Answer } from "./answer.js";
import { Backoff } from "./backoff.js";
import { LockConflictError, LockUnavailableError, LockUsageError, TransientError, warn } from "./errors.js";
import type { Grant, Service } from "./service.js";
import { sleep } from "./sleep.js";
import type { Terms } from "./terms.js";

/** The wait of a new request while an earlier one is in progress, and the pause if the service allows no wait. */
const shortWaitMs = 1000;

/** The service takes a waiter out of the queue a moment after its connection has closed. */
const maxWithdrawalDelayMs = 500;

const maxRetryDelayMs = 2000;

/** How long a caller keeps its socket while other callers of the process need one. */
export interface Stay {
  readonly longestRequestMs: number;
  /** Asked after each conflict. True ends the wait with that conflict. */
  readonly isOver: () => boolean;
}

interface Request {
  readonly key: string;
  readonly waitMs: number;
  readonly began: number;
  grant?: Grant;
}

/**
 * Takes a lock, although any request or answer can be lost.
 *
 * A request is open until the service has told its outcome. An open request is repeated with its Idempotency-Key, so a
 * grant whose answer was lost is found again, and is either used or withdrawn.
 */
export class Acquisition {
  readonly #open = new Set<Request>();
  readonly #deadline: number;
  #doubtsName: boolean;

  constructor(
    private readonly service: Service,
    private readonly terms: Terms,
    waitMs: number,
    private readonly stay: Stay,
    private readonly signal: AbortSignal | undefined,
  ) {
    this.#deadline = performance.now() + waitMs;
    this.#doubtsName = terms.hasFragileName;
  }

  async run(): Promise<Grant> {
    this.signal?.throwIfAborted();
    try {
      const grant = await this.#repeat();
      this.signal?.throwIfAborted();
      return grant;
    } catch (error) {
      // A failure has used up its time. A cancellation has not.
      await this.#withdraw(this.signal?.aborted ? this.service.timeoutMs : 0);
      throw error;
    }
  }

  get #leftMs(): number {
    return this.#deadline - performance.now();
  }

  async #repeat(): Promise<Grant> {
    const { label } = this.terms;
    let hasWarned = false;
    const backoff = new Backoff(maxRetryDelayMs);
    while (true) {
      let failure: Error, pauseMs: number;
      const startedAt = performance.now();
      try {
        const grant = await this.#attempt();
        if (grant) return grant;
        failure = new LockConflictError(`Lock ${label} is held by another caller.`);
        if (this.#leftMs <= 0 && this.#open.size === 0) throw failure;
        pauseMs = this.#pauseAfterConflict();
        backoff.reset();
      } catch (error) {
        if (!(error instanceof TransientError)) throw error;
        failure = new LockUnavailableError(`Lock ${label} is unavailable: ${error.message}.`);
        // The backoff includes the duration of the attempt, and never extends past the wait.
        const remainingBackoffMs = startedAt + backoff.nextDelayMs() - performance.now();
        pauseMs = Math.max(error.pauseMs, Math.min(remainingBackoffMs, this.#leftMs));
        if (!hasWarned && pauseMs < this.#leftMs) {
          warn(`Still waiting for lock ${label}: ${error.message}`);
          hasWarned = true;
        }
      }
      if (pauseMs >= this.#leftMs + this.service.timeoutMs) throw failure;
      await sleep(pauseMs, this.signal);
      if (failure instanceof LockConflictError && this.#open.size === 0 && this.stay.isOver()) throw failure;
    }
  }

  /** Returns undefined if somebody else holds the lock. */
  async #attempt(): Promise<Grant | undefined> {
    const { service, terms, signal } = this;
    for (const request of this.#open) {
      const grant = await this.#followUp(request);
      if (grant) return this.#confirm(request, grant);
    }

    // A request that is still in progress may have died with its server, so a new one asks beside it.
    const waitMs = Math.min(Math.max(this.#leftMs, 0), service.maxWaitMs, this.#open.size ? shortWaitMs : this.stay.longestRequestMs);
    const request: Request = { key: randomUUID(), waitMs, began: performance.now() };
    this.#open.add(request);
    const answer = await service.acquire(terms, request.key, waitMs, waitMs + service.timeoutMs, signal);
    if (answer.status === 400 && answer.maxWaitMs !== undefined && answer.maxWaitMs < waitMs) {
      this.#open.delete(request);
      service.maxWaitMs = answer.maxWaitMs;
      return this.#attempt();
    }
    const grant = this.#record(request, answer);
    if (grant) return this.#confirm(request, grant);
    if (answer.problem !== "conflict") throw service.failureOf(answer);

    // A conflict does not say which lock is held.
    if (this.#doubtsName) this.#checkName((await service.echoName(terms, signal)) || terms.name);
    this.#doubtsName = false;
    return undefined;
  }

  /**
   * Asks for the outcome of an open request.
   *
   * If the service has no record of the key, the same body would start the whole wait again. So the key is first
   * sent without a wait. The service refuses that as a mismatch exactly if it has a record of the first body.
   */
  async #followUp(request: Request): Promise<Grant | undefined> {
    if (request.grant) return request.grant;
    const { service, terms, signal } = this;
    let answer = await service.acquire(terms, request.key, 0, service.timeoutMs, signal);
    if (answer.problem === "idempotency-mismatch") {
      answer = await service.acquire(terms, request.key, request.waitMs, service.timeoutMs, signal);
    }
    return this.#record(request, answer);
  }

  #record(request: Request, answer: Answer): Grant | undefined {
    const [handle, token, expiry] = [answer.text("lease"), answer.number("token"), answer.expiry(this.terms.ttlMs)];
    if (answer.status === 201 && /^[\w-]+$/.test(handle) && token !== undefined && expiry) {
      request.grant = { handle, name: answer.text("name"), token, expiry };
    } else if (answer.problem === "conflict" || answer.problem === "lease-gone") {
      this.#open.delete(request);
    } else if (answer.problem === "request-in-progress") {
      // Once its wait is over, only the record of a dead server is left.
      if (performance.now() > request.began + request.waitMs + this.service.timeoutMs) this.#open.delete(request);
    } else if (answer.problem === "not-found" || (this.terms.hasFragileName && answer.status === 405)) {
      // Unlike a 404 from a proxy, this response comes from the service, so a retry can't succeed.
      this.#open.delete(request);
      throw this.#unknownRouteError();
    } else {
      const failure = this.service.failureOf(answer);
      if (!(failure instanceof TransientError)) this.#open.delete(request);
      throw failure;
    }
    return request.grant;
  }

  /** Makes sure that the work begins with one lease of the right lock, an exact token, and most of the TTL. */
  async #confirm(request: Request, grant: Grant): Promise<Grant> {
    this.#checkName(grant.name);

    // The service's tokens are microseconds since 1970, which reach 2^53 in the year 2255.
    if (!Number.isSafeInteger(grant.token)) {
      throw new LockUnavailableError(`Lock ${this.terms.label} is unavailable: its fencing token exceeds Number.MAX_SAFE_INTEGER.`);
    }
    for (const other of this.#open) {
      if (other !== request) await this.#giveBack(other);
    }

    // The TTL began at an unknown moment of the wait, so after a long one only a renewal tells what is left.
    if (grant.expiry.untilRenewalMs > 0) return grant;
    const expiry = await this.service.renew(grant, this.service.timeoutMs, this.signal);
    if (!expiry) this.#open.delete(request);
    if (!expiry || expiry.leftMs <= 0) throw new TransientError("the lease expired before the service's response arrived");
    return { ...grant, expiry };
  }

  #checkName(name: string): void {
    if (name !== this.terms.name) throw this.#changedName(`received the lock name ${JSON.stringify(name)} instead of ${this.terms.label}`);
  }

  /** The address can't be validated earlier, because the base path of a service can also end with /v1. */
  #unknownRouteError(): LockUsageError {
    const { url } = this.service;
    if (url.toLowerCase().endsWith("/v1")) {
      return new LockUsageError(`${url} has no lock API. Remove /v1 from the URL, because the client appends it.`);
    }
    if (this.terms.hasFragileName) return this.#changedName(`did not receive the request for lock ${this.terms.label}`);
    return new LockUsageError(`${url} has no lock API. The URL path must be the base path of the service.`);
  }

  #changedName(what: string): LockUsageError {
    return new LockUsageError(`${this.service.url} ${what}, because a proxy changes the path. Configure the proxy to forward the path unchanged.`);
  }

  /** Frees what the open requests were granted. What stays unknown ends by its TTL. */
  async #withdraw(patienceMs: number): Promise<void> {
    const deadline = performance.now() + patienceMs;
    const backoff = new Backoff(maxWithdrawalDelayMs);
    while (true) {
      for (const request of this.#open) await this.#giveBack(request);
      if (this.#open.size === 0 || performance.now() >= deadline) return;
      await sleep(Math.max(Math.min(backoff.nextDelayMs(), deadline - performance.now()), 0));
    }
  }

  async #giveBack(request: Request): Promise<void> {
    try {
      await this.service.withdraw(request.key);
    } catch (error) {
      if (error instanceof TransientError) return;
      // After a usage error, a retry can't succeed. If the request acquired a lease, that lease expires.
      if (!(error instanceof LockUsageError)) throw error;
    }
    this.#open.delete(request);
  }

  /** No pause is needed if the next request waits in the service. */
  #pauseAfterConflict(): number {
    const leftMs = this.#leftMs;
    if (leftMs <= 0) return shortWaitMs;
    return this.service.maxWaitMs > 0 ? 0 : Math.min(shortWaitMs, leftMs);
  }
}
