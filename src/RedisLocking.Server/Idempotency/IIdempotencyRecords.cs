namespace RedisLocking.Server.Idempotency;

/// <summary>Remembers which requests have begun, and their outcomes. The store cannot read the keys and values.</summary>
/// <remarks>A mark only says that the request with a key is over. It needs a small part of the memory of a record.</remarks>
internal interface IIdempotencyRecords
{
    /// <summary>Records that a request begins, unless one with the same key has begun.</summary>
    /// <returns>Null if it was recorded. Otherwise the existing record.</returns>
    Task<byte[]?> BeginAsync(RequestNote note, TimeSpan lasts, CancellationToken cancellationToken);

    /// <summary>The record of the request. Null if there is none.</summary>
    Task<byte[]?> FindAsync(string key, CancellationToken cancellationToken);

    /// <summary>Replaces the record by the outcome, unless it belongs to another request.</summary>
    Task FinishAsync(RequestNote note, byte[] outcome, TimeSpan lasts);

    /// <summary>Removes the record, because the outcome is not worth repeating. The record of another request stays.</summary>
    Task ForgetAsync(RequestNote note);

    /// <summary>Same, but an outcome that has been written stays. One that arrives later is not written any more.</summary>
    Task CloseAsync(RequestNote note);

    /// <summary>Lets the record with this outcome end after the given time at the latest.</summary>
    Task ShortenAsync(StoredOutcome outcome, TimeSpan lasts, CancellationToken cancellationToken);

    /// <summary>Marks the key for the given time, which is at most <see cref="RecordTimes.Remembered"/>. A longer mark stays.</summary>
    Task MarkAsync(string key, TimeSpan lasts, CancellationToken cancellationToken);

    Task<bool> IsMarkedAsync(string key, CancellationToken cancellationToken);
}
