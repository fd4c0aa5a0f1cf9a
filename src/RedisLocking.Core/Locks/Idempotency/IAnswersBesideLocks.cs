namespace RedisLocking.Core.Locks.Idempotency;

/// <summary>An <see cref="IAnswerStore"/> that can begin a request in the call that takes the lock of its key.</summary>
internal interface IAnswersBesideLocks
{
    /// <summary>Does what <see cref="IDistributedLock.TryAcquireAsync(TimeSpan, CancellationToken)"/> does, for the lock of any provider.</summary>
    ValueTask<KeyAttempt> TryAcquireAsync(IDistributedLock mutex, RecordToBegin[] records, TimeSpan wait, CancellationToken cancellationToken);
}

/// <summary>The arguments of <see cref="IAnswerStore.BeginAsync"/>, without the token.</summary>
internal readonly record struct RecordToBegin(LockName Name, ReadOnlyMemory<byte> Request, TimeSpan KeepFor);

/// <summary>The result of a request for the lock of a key.</summary>
/// <param name="Lease">Null if the lock is held.</param>
/// <param name="Records">
/// With a lease, what <see cref="IAnswerStore.BeginAsync"/> returns for each record. Without one, what <see cref="IAnswerStore.FindAsync"/>
/// returns. Null if the caller must make these calls itself.
/// </param>
internal readonly record struct KeyAttempt(ILockLease? Lease, AnswerRecord?[]? Records);
