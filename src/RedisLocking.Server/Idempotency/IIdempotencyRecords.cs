namespace RedisLocking.Server.Idempotency;

/// <summary>Remembers which requests have begun, and their outcomes. The store cannot read the keys and values.</summary>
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
}
