export { LockClient, type LockClientOptions } from "./client.js";
export { LockConflictError, LockError, LockLostError, LockUnavailableError, LockUsageError } from "./errors.js";
export type { AcquiredLease, Lease } from "./lease.js";
export type { LockOptions } from "./terms.js";
