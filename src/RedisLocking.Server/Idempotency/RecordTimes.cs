namespace RedisLocking.Server.Idempotency;

/// <summary>
/// Defines how long idempotency records and marks are retained. A mark is a compact flag that replaces the record of a finished request (see
/// <see cref="IIdempotencyRecords"/>).
/// </summary>
internal static class RecordTimes
{
    /// <summary>
    /// The maximum lifetime of a mark. It's also the TTL of the record of a successful acquire request, unless the lease has a longer TTL.
    /// <c>RecordCompactor</c> shortens the record's TTL when the lease is released or lost.
    /// </summary>
    public static readonly TimeSpan Retention = TimeSpan.FromMinutes(10);

    /// <summary>
    /// How long a record is retained after the mark that replaces it was written. This time exceeds the 10 seconds for which clients retry by default.
    /// Service instances also share such a record to count a lost lease only once.
    /// </summary>
    public static readonly TimeSpan Overlap = TimeSpan.FromSeconds(15);
}
