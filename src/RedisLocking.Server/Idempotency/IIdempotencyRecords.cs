namespace RedisLocking.Server.Idempotency;

/// <summary>
/// Stores a record for each idempotent request, which indicates that the request has started and later contains its outcome. Callers hash the keys and
/// encrypt the outcomes, so the store can't read them.
/// </summary>
/// <remarks>
/// A key can also have a <em>mark</em>: a flag that indicates only that its request has finished or was withdrawn. A mark uses much less memory than a
/// record. <c>LossCounter</c> also uses records and marks, so that only one service instance counts a lost lease.
/// </remarks>
internal interface IIdempotencyRecords
{
    /// <summary>Records the start of a request, unless a request with the same key has already started.</summary>
    /// <returns>The existing record, or null if the start was recorded.</returns>
    Task<byte[]?> BeginAsync(RecordEntry entry, TimeSpan ttl, CancellationToken cancellationToken);

    /// <summary>Returns the record of a request, or null if there is none.</summary>
    Task<byte[]?> FindAsync(string key, CancellationToken cancellationToken);

    /// <summary>Replaces the record with the outcome, unless the record belongs to another request.</summary>
    Task FinishAsync(RecordEntry entry, byte[] outcome, TimeSpan ttl);

    /// <summary>Removes the record so that the outcome isn't replayed, unless the record belongs to another request.</summary>
    Task RemoveAsync(RecordEntry entry);

    /// <summary>Removes the record unless its outcome has been written. A write of the outcome that arrives later is ignored.</summary>
    Task RemoveIfUnfinishedAsync(RecordEntry entry);

    /// <summary>Reduces the TTL of the record with this outcome to at most <paramref name="ttl"/>.</summary>
    Task ShortenAsync(StoredOutcome outcome, TimeSpan ttl, CancellationToken cancellationToken);

    /// <summary>Marks the key for the given time, which is at most <see cref="RecordTimes.Retention"/>. An existing mark is never shortened.</summary>
    Task MarkAsync(string key, TimeSpan ttl, CancellationToken cancellationToken);

    /// <summary>Determines whether the key has a mark that hasn't expired.</summary>
    Task<bool> IsMarkedAsync(string key, CancellationToken cancellationToken);
}
