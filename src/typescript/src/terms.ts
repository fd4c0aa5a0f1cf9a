import { hostname } from "node:os";
import { inspect } from "node:util";
import { LockUsageError } from "./errors.js";

/** Options for acquiring a lock. Durations are in milliseconds. */
export interface LockOptions {
  /** The time until the lock expires unless it's renewed, 100 ms to 24 hours. It doesn't limit how long the work can run. Default: 30,000. */
  readonly ttlMs?: number | undefined;
  /** The time to wait while another caller holds the lock or the service is unavailable. Can be `Infinity`. Default: 0. */
  readonly waitMs?: number | undefined;
  /** A label that identifies the holder, 1 to 128 characters. Default: machine/pid. */
  readonly owner?: string | undefined;
  /** `read` or `write` for a reader-writer lock. Default: a mutex. */
  readonly mode?: "exclusive" | "read" | "write" | undefined;
  /** The maximum number of concurrent holders. Makes the lock a semaphore, which has no mode. */
  readonly permits?: number | undefined;
  /** The minimum hold time, measured from acquisition, even if the work completes earlier. */
  readonly minHoldMs?: number | undefined;
  /** Cancels the wait, in which case the call rejects with the signal's reason. It has no effect after the lock is acquired. */
  readonly signal?: AbortSignal | undefined;
}

const longestName = 1024;

/** An empty segment, a segment of dots, or a character that changes its meaning when a path is decoded. */
const fragile = /(^|\/)\.{0,2}\/|\/\.{1,2}$|[%?#;\\\p{Cc}]/u;

/** What a caller asks for. The service checks the ranges and names them in its answer. */
export class Terms {
  readonly encodedName: string;
  readonly ttlMs: number;
  readonly waitMs: number;
  readonly #members: object;

  constructor(
    readonly name: string,
    options: LockOptions,
  ) {
    checkOptions(options, ["ttlMs", "waitMs", "owner", "mode", "permits", "minHoldMs", "signal"]);
    const { ttlMs = 30_000, waitMs = 0, owner = defaultOwner(), mode, permits, minHoldMs } = options;
    // JSON would write NaN as null, and the semaphore would become a mutex.
    if (permits !== undefined && !Number.isInteger(permits)) throw new LockUsageError("permits must be an integer.");
    checkSignal(options.signal);
    this.encodedName = encodeURIComponent(checkedName(name));
    this.ttlMs = milliseconds("ttlMs", ttlMs);
    this.waitMs = milliseconds("waitMs", waitMs);
    const minHold = minHoldMs === undefined ? undefined : duration(milliseconds("minHoldMs", minHoldMs));
    this.#members = { ttl: duration(ttlMs), owner, mode, permits, minHold };
  }

  /** The lock, for messages. */
  get label(): string {
    return JSON.stringify(this.name);
  }

  /** Whether a proxy that takes a base path off may change the name. */
  get hasFragileName(): boolean {
    return fragile.test(this.name);
  }

  body(waitMs: number): object {
    return { ...this.#members, wait: duration(waitMs) };
  }
}

/** In JavaScript, nothing else would point out a misspelled option. */
export function checkOptions(options: unknown, known: readonly string[]): void {
  const allowed = `The options must be an object with any of ${known.join(", ")}`;
  if (typeof options !== "object" || options === null) throw new LockUsageError(`${allowed}.`);

  // A URL, a Map or a Promise has no enumerable properties, so it would otherwise select all defaults.
  // The tag is "Object" for object literals and instances of ordinary classes, including those from other realms.
  const tag = Object.prototype.toString.call(options).slice("[object ".length, -1);
  const hasKnownOption = known.some((option) => option in options);
  if (tag !== "Object" && !hasKnownOption) throw new LockUsageError(`${allowed}; received an instance of ${tag}.`);

  const unknown = Object.keys(options).find((option) => !known.includes(option));
  if (unknown !== undefined) throw new LockUsageError(`${allowed}; ${unknown} is unknown.`);
}

export function milliseconds(option: string, value: unknown): number {
  if (typeof value === "number" && value >= 0) return value;
  throw new LockUsageError(`${option} must be a number of milliseconds, 0 or more; received ${describe(value)}.`);
}

/** The message does not repeat the value, which may be a secret. */
export function text(option: string, value: unknown): string {
  if (typeof value === "string") return value.trim();
  throw new LockUsageError(`${option} must be a string; its type is ${typeof value}.`);
}

function describe(value: unknown): string {
  return typeof value === "string" ? `the string ${JSON.stringify(value)}` : inspect(value, { depth: 0 });
}

/** Accepts the signals of other realms and libraries too. */
function checkSignal(signal: unknown): void {
  if (signal === undefined || signal === null || (typeof signal === "object" && "throwIfAborted" in signal)) return;
  throw new LockUsageError("signal must be an AbortSignal, such as the signal property of an AbortController.");
}

function checkedName(name: unknown): string {
  if (typeof name !== "string" || !name || /\p{Surrogate}/u.test(name) || Buffer.byteLength(name) > longestName) {
    throw new LockUsageError("The lock name must be a string of 1 to 1,024 bytes of UTF-8.");
  }
  if (name === "." || name === ".." || name.includes("\0")) {
    throw new LockUsageError("The lock name cannot be '.' or '..', or contain NUL, because it is sent in a URL.");
  }
  return name;
}

function defaultOwner(): string {
  return `${hostname().slice(0, 100)}/${process.pid}`;
}

function duration(ms: number): string {
  return `${Math.round(ms)}ms`;
}
