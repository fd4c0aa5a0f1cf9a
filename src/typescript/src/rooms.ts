// Limits the requests of a process, because each needs a socket. Renewals have no limit, so the others leave room.
import { readFileSync } from "node:fs";

/** A larger limit of open files adds no room, because the service and its proxy have limits too. */
const mostFiles = 16_384;

/** What a timer can count. */
const longestTimerMs = 2 ** 31 - 1;

/** A place in a room, or in its queue. */
export class Ticket {
  #isAdmitted = false;
  #wake: (() => void) | undefined;

  isAdmitted(): boolean {
    return this.#isAdmitted;
  }

  admit(): void {
    this.#isAdmitted = true;
    this.#wake?.();
  }

  /** Returns when the ticket is admitted, or after the time. Throws the reason of the signal if that aborts. */
  async wait(ms: number, signal?: AbortSignal): Promise<void> {
    if (!this.#isAdmitted && !signal?.aborted) {
      await new Promise<void>((resolve) => {
        const wake = (): void => {
          clearTimeout(timer);
          signal?.removeEventListener("abort", wake);
          resolve();
        };
        const timer = setTimeout(wake, Math.min(Math.max(ms, 0), longestTimerMs));
        signal?.addEventListener("abort", wake);
        this.#wake = wake;
      });
    }
    signal?.throwIfAborted();
  }
}

/** A fair semaphore for each key. */
class Room {
  readonly #byKey = new Map<string, { inside: number; readonly queue: Set<Ticket> }>();

  /** The room has a place for one in so many of the files that the process may open. */
  constructor(private readonly oneIn: number) {}

  /** Joins the queue, and runs the visit at once. Its end leaves the queue or the room. */
  async enter<T>(key: string, visit: (ticket: Ticket) => Promise<T>): Promise<T> {
    const visitors = this.#byKey.get(key) ?? { inside: 0, queue: new Set<Ticket>() };
    this.#byKey.set(key, visitors);
    const ticket = new Ticket();
    if (visitors.inside < Math.max(Math.floor(fileLimit() / this.oneIn), 1)) {
      visitors.inside++;
      ticket.admit();
    } else {
      visitors.queue.add(ticket);
    }

    try {
      return await visit(ticket);
    } finally {
      if (!visitors.queue.delete(ticket)) {
        const [successor] = visitors.queue;
        if (successor) {
          visitors.queue.delete(successor);
          successor.admit();
        } else if (--visitors.inside === 0) {
          this.#byKey.delete(key);
        }
      }
    }
  }

  isUsed(): boolean {
    return this.#byKey.size > 0;
  }
}

let knownLimit: number | undefined;

function fileLimit(): number {
  return (knownLimit ??= Math.min(readFileLimit(), mostFiles));
}

function readFileLimit(): number {
  try {
    return Number(/^Max open files +(\d+)/m.exec(readFileSync("/proc/self/limits", "utf8"))?.[1] ?? Infinity);
  } catch {
    return 4096; // Only Linux has the file. On macOS and Windows, Node.js may usually open more than this.
  }
}

export const waits = new Room(4);
export const waitsByLock = new Room(32);
export const turns = new Room(8);
export const attempts = new Room(32);
export const releases = new Room(32);
