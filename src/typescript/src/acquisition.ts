import { randomUUID } from "node:crypto";
import type { Answer } from "./answer.js";
import { isFailedRequest, LockConflictError, LockUnavailableError, TransientError, warn } from "./errors.js";
import type { Grant, Service } from "./service.js";
import { sleep } from "./sleep.js";
import type { Terms } from "./terms.js";

/** The wait of a new request while an earlier one is in progress, and the pause if the service allows no wait. */
const shortWaitMs = 1000;

/** The service takes a waiter out of the queue a moment after its connection has closed. */
const withdrawalPauseMs = 100;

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
 * grant whose answer was lost is found again, and is either used or released.
 */
export class Acquisition {
  readonly #open = new Set<Request>();
  readonly #deadline: number;

  constructor(
    private readonly service: Service,
    private readonly terms: Terms,
    private readonly signal: AbortSignal | undefined,
  ) {
    this.#deadline = performance.now() + terms.waitMs;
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
    while (true) {
      let failure: Error, pauseMs: number;
      try {
        const grant = await this.#attempt();
        if (grant) return grant;
        failure = new LockConflictError(`Lock ${label} is held by somebody else.`);
        if (this.#leftMs <= 0 && this.#open.size === 0) throw failure;
        pauseMs = this.#pauseAfterConflict();
      } catch (error) {
        if (!(error instanceof TransientError)) throw error;
        failure = new LockUnavailableError(`Lock ${label} is unavailable: ${error.message}.`);
        pauseMs = error.pauseMs;
        if (!hasWarned && pauseMs < this.#leftMs) {
          warn(`Still waiting for lock ${label}: ${error.message}`);
          hasWarned = true;
        }
      }
      if (pauseMs >= this.#leftMs + this.service.timeoutMs) throw failure;
      await sleep(pauseMs, this.signal);
    }
  }

  /** Returns undefined if somebody else holds the lock. */
  async #attempt(): Promise<Grant | undefined> {
    const { service, terms, signal } = this;
    for (const request of this.#open) {
      const grant = await this.#followUp(request, terms, signal);
      if (grant) return this.#confirm(request, grant);
    }

    // A request that is still in progress may have died with its server, so a new one asks beside it.
    const waitMs = Math.min(Math.max(this.#leftMs, 0), service.maxWaitMs, this.#open.size ? shortWaitMs : Infinity);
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
    if (answer.problem === "conflict") return undefined;
    throw service.failureOf(answer);
  }

  /**
   * Asks for the outcome of an open request.
   *
   * If the service has no record of the key, the same body would start the whole wait again. So the key is first
   * sent without a wait. The service refuses that as a mismatch exactly if it has a record of the first body.
   */
  async #followUp(request: Request, probe: Terms, signal?: AbortSignal): Promise<Grant | undefined> {
    if (request.grant) return request.grant;
    const { service, terms } = this;
    let answer = await service.acquire(probe, request.key, 0, service.timeoutMs, signal);
    if (answer.problem === "idempotency-mismatch") {
      answer = await service.acquire(terms, request.key, request.waitMs, service.timeoutMs, signal);
    }
    return this.#record(request, answer);
  }

  #record(request: Request, answer: Answer): Grant | undefined {
    const [handle, token, expiry] = [answer.text("lease"), answer.number("token"), answer.expiry(this.terms.ttlMs)];
    if (answer.status === 201 && /^[\w-]+$/.test(handle) && token !== undefined && expiry) {
      request.grant = { handle, token, expiry };
    } else if (answer.problem === "conflict" || answer.problem === "lease-gone") {
      this.#open.delete(request);
    } else if (answer.problem === "request-in-progress") {
      // Once its wait is over, only the record of a dead server is left.
      if (performance.now() > request.began + request.waitMs + this.service.timeoutMs) this.#open.delete(request);
    } else {
      const failure = this.service.failureOf(answer);
      if (!(failure instanceof TransientError)) this.#open.delete(request);
      throw failure;
    }
    return request.grant;
  }

  /** Makes sure that the work begins with one lease, an exact token, and most of the TTL. */
  async #confirm(request: Request, grant: Grant): Promise<Grant> {
    // The service's tokens are microseconds since 1970, which reach 2^53 in the year 2255.
    if (!Number.isSafeInteger(grant.token)) {
      throw new LockUnavailableError(`Lock ${this.terms.label} is unavailable: its token is above 2^53.`);
    }
    for (const other of this.#open) {
      if (other !== request) await this.#giveBack(other, 0);
    }

    // The TTL began at an unknown moment of the wait, so after a long one only a renewal tells what is left.
    if (grant.expiry.untilRenewalMs > 0) return grant;
    const expiry = await this.service.renew(grant, this.service.timeoutMs, this.signal);
    if (!expiry) this.#open.delete(request);
    if (!expiry || expiry.leftMs <= 0) throw new TransientError("the answer of the service took longer than the TTL");
    return { ...grant, expiry };
  }

  /** Releases what the open requests were granted. What stays unknown ends by its TTL. */
  async #withdraw(patienceMs: number): Promise<void> {
    const deadline = performance.now() + patienceMs;
    while (true) {
      for (const request of this.#open) await this.#giveBack(request, deadline - performance.now());
      if (this.#open.size === 0 || performance.now() >= deadline) return;
      await sleep(withdrawalPauseMs);
    }
  }

  async #giveBack(request: Request, patienceMs: number): Promise<void> {
    try {
      // If the request never arrived, this one takes the lock, which must not stay taken for work that never ran.
      const grant = await this.#followUp(request, this.terms.withoutMinHold());
      if (!grant) return;
      await this.service.release(this.terms, grant, patienceMs);
      this.#open.delete(request);
    } catch (error) {
      if (!isFailedRequest(error)) throw error;
    }
  }

  /** No pause is needed if the next request waits in the service. */
  #pauseAfterConflict(): number {
    const leftMs = this.#leftMs;
    if (leftMs <= 0) return shortWaitMs;
    return this.service.maxWaitMs > 0 ? 0 : Math.min(shortWaitMs, leftMs);
  }
}
