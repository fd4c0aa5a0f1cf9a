import { Acquisition, type Stay } from "./acquisition.js";
import { LockConflictError, LockUnavailableError } from "./errors.js";
import * as rooms from "./rooms.js";
import type { Grant, Service } from "./service.js";
import type { Terms } from "./terms.js";

const longStay: Stay = { longestRequestMs: Infinity, isOver: () => rooms.turns.isUsed() };

/** Shorter turns would need more requests, which compete with renewals for the event loop. */
const shortStay: Stay = { longestRequestMs: 2000, isOver: () => true };

/** For each address, when an attempt last got an answer. */
const lastAnswers = new Map<string, number>();

/**
 * Decides when a caller may send its requests, so that any number of callers can wait.
 *
 * The first callers wait in the service. If too many wait for one lock, the others wait here for their turn. If too many
 * wait for different locks, the others take turns at short waits in the service. A request without a wait would never get
 * a lock that passes from one waiter to the next.
 */
export class Wait {
  readonly #deadline: number;

  constructor(
    private readonly service: Service,
    private readonly terms: Terms,
    private readonly signal: AbortSignal | undefined,
  ) {
    this.#deadline = performance.now() + terms.waitMs;
  }

  async run(): Promise<Grant> {
    if (this.terms.waitMs === 0) return this.#attempt();
    const grant = await rooms.waitsByLock.enter(`${this.service.url} ${this.terms.name}`, async (turn) =>
      (await this.#isAdmitted(turn)) ? this.#waitInService() : undefined,
    );
    return grant ?? this.#attempt();
  }

  get #leftMs(): number {
    return Math.max(this.#deadline - performance.now(), 0);
  }

  /** Returns undefined if the time has passed outside of the service. After a long stay, the others come first. */
  async #waitInService(): Promise<Grant | undefined> {
    while (this.#leftMs > 0) {
      const grant =
        (await rooms.waits.enter("", async (place) => (place.isAdmitted() ? this.#stay(longStay) : undefined))) ??
        (await rooms.turns.enter("", async (turn) => ((await this.#isAdmitted(turn)) ? this.#stay(shortStay) : undefined)));
      if (grant) return grant;
    }
    return undefined;
  }

  /** Returns undefined if the stay is over, but the wait is not. */
  async #stay(stay: Stay): Promise<Grant | undefined> {
    try {
      return await this.#acquire(this.#leftMs, stay);
    } catch (error) {
      if (error instanceof LockConflictError && this.#leftMs > 0) return undefined;
      throw error;
    }
  }

  async #isAdmitted(ticket: rooms.Ticket): Promise<boolean> {
    while (!ticket.isAdmitted() && this.#leftMs > 0) await ticket.wait(this.#leftMs, this.signal);
    return ticket.isAdmitted();
  }

  /** Asks without a wait. The caller waits for earlier attempts for as long as they get answers. */
  #attempt(): Promise<Grant> {
    const { url, timeoutMs } = this.service;
    return rooms.attempts.enter(url, async (ticket) => {
      const began = performance.now();
      while (!ticket.isAdmitted()) {
        const leftMs = Math.max(began, lastAnswers.get(url) ?? began) + timeoutMs - performance.now();
        if (leftMs <= 0) throw new LockUnavailableError(`Lock ${this.terms.label} is unavailable: ${url} is not responding.`);
        await ticket.wait(leftMs, this.signal);
      }
      try {
        const grant = await this.#acquire(0, shortStay);
        lastAnswers.set(url, performance.now());
        return grant;
      } catch (error) {
        if (error instanceof LockConflictError) lastAnswers.set(url, performance.now());
        throw error;
      }
    });
  }

  #acquire(waitMs: number, stay: Stay): Promise<Grant> {
    return new Acquisition(this.service, this.terms, waitMs, stay, this.signal).run();
  }
}
