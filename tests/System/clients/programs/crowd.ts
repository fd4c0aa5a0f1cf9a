// Holds a lock while many calls wait: node crowd.js URL NAMES COUNT. See ../test_waiters.py.
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { LockClient } from "redislocking";

const [holderUrl = "", pattern = "", count] = process.argv.slice(2);
const client = new LockClient({ timeoutMs: 30_000 });
const cancellation = new AbortController();

process.on("warning", (warning) => {
  if (warning.name === "MaxListenersExceededWarning") throw warning;
});

async function wait(name: string): Promise<void> {
  try {
    await using lease = await client.acquire(name, { waitMs: Infinity, signal: cancellation.signal });
    console.error(`got ${lease.name}`);
  } catch (error) {
    if (error !== cancellation.signal.reason) throw error;
  }
}

const { token, signal, throwIfLost, release } = await new LockClient({ url: new URL(holderUrl) }).acquire(randomUUID(), { ttlMs: 15_000 });
signal.addEventListener("abort", throwIfLost);
const waiters = Array.from({ length: Number(count) }, (_, number) => wait(pattern.replace("#", String(number))));
console.log(`held ${token}`);
await once(process.stdin, "data");
throwIfLost();
await release();

// A free lock is still granted, and the waiters can be cancelled.
await client.withLock(randomUUID(), async () => {
  cancellation.abort();
  await Promise.all(waiters);
});
process.stdin.destroy();
