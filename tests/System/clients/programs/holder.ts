// The holder for the TypeScript client: node holder.js REQUEST. See ../holders.py.
import { once } from "node:events";
import * as locking from "redislocking";

const exitCodes = new Map<unknown, number>([
  [locking.LockUsageError, 64],
  [locking.LockUnavailableError, 69],
  [locking.LockConflictError, 75],
  [locking.LockLostError, 76],
]);

function shiftWallClock(ms: number): void {
  const now = Date.now.bind(Date);
  Date.now = () => now() + ms;
}

function takeLastStep(lease: locking.Lease, line: string): void {
  const [step = "", seconds] = line.trim().split(" ");
  if (step === "fail") throw new Error("The work failed.");
  if (step === "suspend") shiftWallClock(3_600_000);
  if (step === "set-back-and-freeze") shiftWallClock(-3_600_000);
  if (step.endsWith("freeze")) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, Number(seconds) * 1000);
  console.error(lease, "is held:", lease.isHeld);
}

/** Durations are seconds in the request. What is no number goes on as it is, so that the client has to refuse it. */
function optionOf([key, value]: [string, unknown]): [string, unknown] {
  const option = { ttl: "ttlMs", wait: "waitMs", min_hold: "minHoldMs" }[key];
  return option ? [option, typeof value === "number" ? value * 1000 : value] : [key, value];
}

const { name, ...request } = JSON.parse(process.argv[2] ?? "") as { name: string };
const cancellation = new AbortController();
process.once("SIGTERM", () => {
  cancellation.abort();
});

try {
  const options = { ...Object.fromEntries(Object.entries(request).map(optionOf)), signal: cancellation.signal };
  await new locking.LockClient().withLock(name, options, async (lease) => {
    console.log(`held ${lease.token}`);
    const told: unknown[] = await once(process.stdin, "data", {
      signal: AbortSignal.any([lease.signal, cancellation.signal]),
    });
    takeLastStep(lease, String(told[0]));
  });
} catch (error) {
  console.error(error);
  const isCancelled = error instanceof Error && error.name === "AbortError";
  process.exitCode = isCancelled ? 143 : (exitCodes.get(error?.constructor) ?? 1);
}

// The program must now end by itself: the client may leave no timer and no request behind.
process.stdin.destroy();
