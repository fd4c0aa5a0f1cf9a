namespace RedisLocking.Core.Locks.Idempotency;

/// <summary>
/// Represents an <see cref="IAnswerStore"/> that can record the start of a request in the same call that acquires the lock for its
/// idempotency key.
/// </summary>
internal interface ILockingResponseStore
{
    /// <summary>
    /// Tries to acquire the mutex, which can belong to any provider, like <see cref="IDistributedLock.TryAcquireAsync(TimeSpan, CancellationToken)"/>.
    /// If possible, the same call also creates or reads the idempotency records (see <see cref="KeyAttempt.Records"/>).
    /// </summary>
    ValueTask<KeyAttempt> TryAcquireAsync(IDistributedLock mutex, RecordToBegin[] records, TimeSpan wait, CancellationToken cancellationToken);
}

/// <summary>Represents the arguments of <see cref="IAnswerStore.BeginAsync"/>, without the fencing token and the cancellation token.</summary>
internal readonly record struct RecordToBegin(LockName Name, ReadOnlyMemory<byte> Request, TimeSpan KeepFor);

/// <summary>Represents the result of an attempt to acquire the lock for an idempotency key.</summary>
/// <param name="Lease">The lease, or null if another caller holds the lock.</param>
/// <param name="Records">
/// The result of <see cref="IAnswerStore.BeginAsync"/> for each record if the lock was acquired, or the result of
/// <see cref="IAnswerStore.FindAsync"/> if it wasn't. If the array is null, the caller must make these calls.
/// </param>
internal readonly record struct KeyAttempt(ILockLease? Lease, AnswerRecord?[]? Records);
