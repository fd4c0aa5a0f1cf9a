/** The base class for the errors that this package throws. No message contains the API key or a lease handle. */
export abstract class LockError extends Error {}

/** Another caller held the lock for the entire wait. The work did not run. */
export class LockConflictError extends LockError {
  override readonly name = "LockConflictError";
}

/** The service or Redis did not respond in time, so the state of the lock is unknown. The work did not run. */
export class LockUnavailableError extends LockError {
  override readonly name = "LockUnavailableError";
}

/** The lease was lost before the work completed. Another caller might have acquired the lock in the meantime. */
export class LockLostError extends LockError {
  override readonly name = "LockLostError";
}

/** An argument, the URL, or the API key is invalid. Retrying does not resolve the error. */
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
