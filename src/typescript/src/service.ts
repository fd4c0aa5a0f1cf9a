import { randomUUID } from "node:crypto";
import type { Answer } from "./answer.js";
import type { Endpoint } from "./endpoint.js";
import { isFailedRequest, LockUsageError, TransientError, warn } from "./errors.js";
import type { Expiry } from "./expiry.js";
import { sleep } from "./sleep.js";
import type { Terms } from "./terms.js";

export interface Grant {
  readonly handle: string;
  readonly name: string;
  readonly token: number;
  readonly expiry: Expiry;
}

/** The calls of the lock service. */
export class Service {
  /** The default of Service:MaxWait, until the service names a smaller limit. */
  maxWaitMs = 60_000;

  constructor(
    private readonly endpoint: Endpoint,
    readonly timeoutMs: number,
  ) {}

  get url(): string {
    return this.endpoint.url;
  }

  acquire(terms: Terms, key: string, waitMs: number, timeoutMs: number, signal?: AbortSignal): Promise<Answer> {
    const { encodedName } = terms;
    const call = { path: `/v1/locks/${encodedName}`, encodedName, idempotencyKey: key, body: terms.body(waitMs) };
    return this.endpoint.send({ method: "POST", ...call, timeoutMs, signal });
  }

  /** Makes sure that a request holds nothing. */
  async withdraw(key: string): Promise<void> {
    const call = { path: "/v1/request", idempotencyKey: key, timeoutMs: this.timeoutMs };
    const answer = await this.endpoint.send({ method: "DELETE", ...call });
    if (answer.status !== 204) throw this.failureOf(answer);
  }

  /** The name as the service gets it, or nothing. To read the job with this name changes nothing. */
  async echoName({ encodedName }: Terms, signal?: AbortSignal): Promise<string> {
    const call = { path: `/v1/jobs/${encodedName}`, encodedName, timeoutMs: this.timeoutMs, signal };
    return (await this.endpoint.send({ method: "GET", ...call })).text("name");
  }

  /** Returns undefined if the lease has ended. */
  async renew(grant: Grant, timeoutMs: number, signal?: AbortSignal): Promise<Expiry | undefined> {
    const answer = await this.endpoint.send({ method: "PUT", path: pathOf(grant), timeoutMs, signal });
    if (answer.status === 410) return undefined;
    const expiry = answer.expiry(grant.expiry.ttlMs);
    if (answer.status !== 200 || !expiry) throw this.failureOf(answer);
    return expiry;
  }

  /** Returns false if the lease had ended. Without an answer it returns true, and the lease ends by its TTL. */
  async release(terms: Terms, grant: Grant, patienceMs: number): Promise<boolean> {
    // With the key, a repeated release is answered as the first one was.
    const call = { path: pathOf(grant), idempotencyKey: randomUUID(), timeoutMs: this.timeoutMs };
    const deadline = performance.now() + patienceMs;
    while (true) {
      try {
        const answer = await this.endpoint.send({ method: "DELETE", ...call });
        if (answer.status !== 204 && answer.status !== 410) throw this.failureOf(answer);
        return answer.status === 204;
      } catch (error) {
        if (!isFailedRequest(error)) throw error;
        if (error instanceof LockUsageError || performance.now() + error.pauseMs >= deadline) {
          warn(`Lock ${terms.label} might remain held until its TTL expires: ${error.message}`);
          return true;
        }
        await sleep(error.pauseMs);
      }
    }
  }

  /** The error for an answer that the caller cannot use. */
  failureOf(answer: Answer): TransientError | LockUsageError {
    const reason = `${this.url} ${answer.describe()}`;
    // Some proxies answer 404 while no server is ready.
    const mayPass = answer.status < 300 || answer.status >= 500 || [404, 408, 409, 410, 429].includes(answer.status);
    return mayPass ? new TransientError(reason, answer.retryAfterMs) : new LockUsageError(`${reason}.`);
  }
}

function pathOf(grant: Grant): string {
  return `/v1/leases/${grant.handle}`;
}
