// Reads the job list a few pages at a time. The service scans all keys in Redis to find the jobs, so a large database has many pages.
import { readJobs } from "./api.js";

const pageSize = 1_000;
const maxStepMilliseconds = 250;
const cooldownFactor = 10; // The pause after a scan, as a multiple of the time that its requests took.
const maxCooldownMilliseconds = 30_000;

export class JobScan {
  /** The jobs by name. A job from the previous scan remains until the current scan has completed without it. */
  jobs = new Map();

  /** The time when the last complete scan started, or null during the first scan. */
  readAt = null;

  #found = new Map();
  #cursor = null;
  #scanStartedAt = null;
  #busyMilliseconds = 0;
  #resumeAt = 0;

  /** Reads the next pages. It does nothing if a scan has completed recently. */
  async advance(signal) {
    const startedAt = performance.now();
    if (startedAt < this.#resumeAt) return;
    do {
      await this.#readPage(signal);
    } while (this.#cursor !== null && performance.now() - startedAt < maxStepMilliseconds);
    this.#busyMilliseconds += performance.now() - startedAt;
    if (this.#cursor === null) this.#complete();
  }

  skipCooldown() {
    this.#resumeAt = 0;
  }

  async #readPage(signal) {
    // If the request fails, the scan restarts, because the cursor might no longer be valid.
    const cursor = this.#cursor;
    this.#cursor = null;
    if (cursor === null) {
      this.#found = new Map();
      this.#scanStartedAt = new Date();
    }
    const page = await readJobs(cursor, pageSize, signal);
    this.#cursor = page.next;
    for (const job of page.jobs) {
      this.#found.set(job.name, job);
      this.jobs.set(job.name, job);
    }
  }

  #complete() {
    this.jobs = this.#found;
    this.readAt = this.#scanStartedAt;
    this.#resumeAt = performance.now() + Math.min(this.#busyMilliseconds * cooldownFactor, maxCooldownMilliseconds);
    this.#busyMilliseconds = 0;
  }
}
