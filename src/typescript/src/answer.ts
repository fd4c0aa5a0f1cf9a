import { Expiry, type Stopwatch } from "./expiry.js";

const problemPrefix = "urn:redislocking:problem:";
const longestRetryAfterMs = 60_000;

/** What the service answered. */
export class Answer {
  readonly status: number;
  readonly retryAfterMs: number;
  readonly #body: Record<string, unknown>;
  readonly #sent: Stopwatch;

  constructor(response: Response, body: string, sent: Stopwatch) {
    const retryAfter = response.headers.get("Retry-After") ?? "";
    this.status = response.status;
    this.retryAfterMs = /^\d+$/.test(retryAfter) ? Math.min(Number(retryAfter) * 1000, longestRetryAfterMs) : 0;
    this.#body = membersOf(body);
    this.#sent = sent;
  }

  /** The code of a problem of the lock service. Empty for any other answer. */
  get problem(): string {
    const type = this.text("type");
    return type.startsWith(problemPrefix) ? type.slice(problemPrefix.length) : "";
  }

  /** The service's limit, if it refused a longer wait. */
  get maxWaitMs(): number | undefined {
    const seconds = this.number("maxWait");
    return seconds === undefined ? undefined : Math.floor(seconds * 1000);
  }

  text(member: string): string {
    const value = this.#body[member];
    return typeof value === "string" ? value : "";
  }

  number(member: string): number | undefined {
    const value = this.#body[member];
    return typeof value === "number" && Number.isFinite(value) ? value : undefined;
  }

  expiry(ttlMs: number): Expiry | undefined {
    const seconds = this.number("expiresIn");
    return seconds === undefined ? undefined : new Expiry(this.#sent, seconds * 1000, ttlMs);
  }

  /** Quotes only the lock service. The error page of a proxy may repeat the path, and so the handle. */
  describe(): string {
    if (this.problem) {
      return `returned ${this.status}: ${(this.text("detail") || this.problem).replace(/\.$/, "")}`;
    }
    if (this.status >= 300 && this.status < 400) {
      return `returned a redirect (${this.status}), which the client does not follow. Use the final URL`;
    }
    return `returned ${this.status}, but the response is not a valid lock service response`;
  }
}

function membersOf(json: string): Record<string, unknown> {
  try {
    return { ...(JSON.parse(json) as object) };
  } catch {
    return {};
  }
}
