import { Answer } from "./answer.js";
import { LockUsageError, TransientError } from "./errors.js";
import { Stopwatch } from "./expiry.js";

export interface Call {
  readonly method: "GET" | "POST" | "PUT" | "DELETE";
  readonly path: string;
  /** Repeats the name in the path, so that the service can restore it if a proxy has changed the path. */
  readonly encodedName?: string;
  readonly idempotencyKey?: string;
  readonly body?: object;
  readonly timeoutMs: number;
  readonly signal?: AbortSignal | undefined;
}

/** The address of the service. Requests follow no redirect, because its target would get the API key or a handle. */
export class Endpoint {
  readonly url: string;
  readonly #apiKey: string;

  constructor(url: string, apiKey: string) {
    // The messages do not repeat the values, which may be secrets in the wrong place.
    if (!/^https?:\/\/[^@?#\s]+$/i.test(url) || !URL.canParse(url)) {
      throw new LockUsageError(
        "The lock service URL must look like http://locks:8080, without a user name, password, or query.",
      );
    }
    if (!/^[ -~]*$/.test(apiKey)) throw new LockUsageError("The API key must be one line of ASCII characters.");
    this.url = url.replace(/\/+$/, "");
    this.#apiKey = apiKey;
  }

  /** Throws a TransientError if there is no answer, and the reason of the signal if that aborts. */
  async send({ method, path, encodedName, idempotencyKey, body, timeoutMs, signal }: Call): Promise<Answer> {
    signal?.throwIfAborted();
    const headers = new Headers();
    if (this.#apiKey) headers.set("Authorization", `Bearer ${this.#apiKey}`);
    if (encodedName) headers.set("RedisLocking-Name", encodedName);
    if (idempotencyKey) headers.set("Idempotency-Key", idempotencyKey);
    if (body) headers.set("Content-Type", "application/json");

    const timeout = new AbortController();
    const timer = setTimeout(() => {
      timeout.abort();
    }, timeoutMs);
    try {
      const sent = new Stopwatch();
      const response = await fetch(this.url + path, {
        method,
        headers,
        body: body ? JSON.stringify(body) : null,
        redirect: "manual",
        signal: signal ? AbortSignal.any([signal, timeout.signal]) : timeout.signal,
      });
      return new Answer(response, await response.text(), sent);
    } catch (error) {
      signal?.throwIfAborted();
      const how = timeout.signal.aborted ? `within ${Math.round(timeoutMs)} ms` : `(${codeOf(error)})`;
      throw new TransientError(`${this.url} did not respond ${how}`);
    } finally {
      clearTimeout(timer);
    }
  }
}

/** Prefers the code, because the rest of an error of fetch can quote the request. */
function codeOf(error: unknown): string {
  const cause = error instanceof Error && error.cause instanceof Error ? error.cause : undefined;
  if (cause && "code" in cause && typeof cause.code === "string") return cause.code;
  return cause?.message === "bad port" ? "fetch does not allow this port" : "fetch failed";
}
