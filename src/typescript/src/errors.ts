/** The base of the four errors of this package. No message contains the API key or the handle of a lease. */
export abstract class LockError extends Error {}

/** Somebody else held the lock for the whole wait. The work did not run. */
export class LockConflictError extends LockError {
  override readonly name = "LockConflictError";
}

/** The service or its Redis did not answer in time, so it is unknown who holds the lock. The work did not run. */
export class LockUnavailableError extends LockError {
  override readonly name = "LockUnavailableError";
}

/** The lease ended before the work did. Somebody else may have held the lock meanwhile. */
export class LockLostError extends LockError {
  override readonly name = "LockLostError";
}

/** An argument, the address or the API key is wrong. Trying again does not help. */
export class LockUsageError extends LockError {
  override readonly name = "LockUsageError";
}

/** A request failed in a way that may pass. It is unknown whether the service carried it out. */
export class TransientError extends Error {
  readonly pauseMs: number;

  constructor(reason: string, retryAfterMs = 0) {
    super(reason);
    // The random part keeps the clients of a restarted server from returning all at once.
    this.pauseMs = retryAfterMs + 100 + Math.random() * 300;
  }
}

export function isFailedRequest(error: unknown): error is TransientError | LockUsageError {
  return error instanceof TransientError || error instanceof LockUsageError;
}

export function warn(message: string): void {
  process.emitWarning(message, "RedisLockingWarning");
}
