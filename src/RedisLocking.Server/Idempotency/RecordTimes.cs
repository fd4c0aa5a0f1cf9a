namespace RedisLocking.Server.Idempotency;

/// <summary>Defines how long idempotency records and marks are retained.</summary>
internal static class RecordTimes
{
    /// <summary>
    /// The maximum lifetime of a mark, and the TTL of an acquisition's record unless the TTL of its lease is longer. <c>RecordCompactor</c> shortens the
    /// record when the lease is released or lost.
    /// </summary>
    public static readonly TimeSpan Retention = TimeSpan.FromMinutes(10);

    /// <summary>
    /// How long a record is retained together with the mark that replaces it. Instances of released versions don't read marks, and the clients retry a
    /// release for 10 seconds by default.
    /// </summary>
    public static readonly TimeSpan Overlap = TimeSpan.FromSeconds(15);
}
