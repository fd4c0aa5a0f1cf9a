import { setTimeout } from "node:timers/promises";

/** Throws the reason of the signal if that aborts. */
export async function sleep(ms: number, signal?: AbortSignal): Promise<void> {
  try {
    await setTimeout(ms, undefined, { signal });
  } finally {
    signal?.throwIfAborted();
  }
}
