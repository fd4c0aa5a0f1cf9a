// Calls the lock service. The addresses are relative, so the page also works below a path of a proxy.
import { heardServerTime } from "./clock.js";
import { authorization, session } from "./session.js";

const patience = 20_000;

/** A request that failed. Status 0 means that the service did not answer. */
export class Problem extends Error {
  constructor(status, detail) {
    super(detail);
    this.status = status;
  }

  /** Whether the state of the locks is unknown, so the page shows old data. */
  get isOutage() {
    return this.status === 0 || this.status >= 500;
  }

  /** Describes a failed action with one of the two sentences, followed by the cause. */
  describeAction({ unknown, rejected }) {
    // The detail of a 503 response would repeat that the outcome is unknown.
    const cause = this.status === 503 ? "The lock service or its store is unavailable." : this.message;
    return `${this.isOutage ? unknown : rejected} ${cause}`;
  }
}

/** Returns the JSON of the answer. Throws a Problem, or an AbortError if the signal was aborted. */
export async function ask(path, { method = "GET", signal = null, key = session.key, body = null } = {}) {
  const timeout = AbortSignal.timeout(patience);
  const content = body === null ? {} : { "Content-Type": "application/json" };
  try {
    const response = await fetch(path, {
      method, headers: { ...authorization(key), ...content }, body, cache: "no-store", credentials: "omit",
      signal: signal === null ? timeout : AbortSignal.any([signal, timeout]),
    });
    heardServerTime(response.headers.get("Date"));
    if (response.ok) return await response.json();
    throw await problemOf(response);
  } catch (error) {
    if (error instanceof Problem || signal?.aborted) throw error;
    throw new Problem(0, "The lock service did not respond.");
  }
}

export const readService = (key = session.key, signal = null) => ask("v1/service", { key, signal });
export const readContention = signal => ask("v1/contention", { signal });
export const readWaits = signal => ask("v1/waits", { signal });
export const readLock = async (name, signal) => ask(pathOf("locks", name), { signal });
export const readHistory = async (name, signal) => ask(pathOf("history", name), { signal });
export const forceRelease = async (name, leaseId) => ask(`${pathOf("locks", name)}?${new URLSearchParams({ lease: leaseId })}`, { method: "DELETE" });

export function readOverview({ search, prefix, sort }, size, signal) {
  return ask(`v1/overview?${new URLSearchParams({ search, prefix, sort, size })}`, { signal });
}

export function readJobs(cursor, size, signal) {
  return ask(`v1/jobs?${new URLSearchParams(cursor === null ? { size } : { size, cursor })}`, { signal });
}

export async function retryJob({ name, lastStarted, attempts }) {
  return ask(pathOf("job-retries", name), { method: "POST", body: JSON.stringify({ occurrence: lastStarted, attempts }) });
}

export async function requestJobRun({ name, requestedRunCount }) {
  return ask(`${pathOf("job-runs", name)}?${new URLSearchParams({ requestedRunCount })}`, { method: "POST" });
}

export const eventsPath = prefix => `v1/events?${new URLSearchParams({ prefix })}`;

// Browsers resolve "." and ".." in an address, also if they are encoded.
function pathOf(collection, name) {
  if (name === "." || name === "..") throw new Problem(400, `The name "${name}" cannot be part of a URL. Use the redislock tool for this lock.`);
  return `v1/${collection}/${encodeURIComponent(name)}`;
}

async function problemOf(response) {
  let said = null;
  try {
    said = await response.json();
  } catch {
    // The answer is from a proxy and is not JSON, so only its status is known.
  }
  return new Problem(response.status, said?.detail ?? said?.title ?? `The lock service returned status ${response.status}.`);
}
