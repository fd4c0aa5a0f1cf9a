namespace RedisLocking.Server.Idempotency;

/// <summary>How long the service remembers requests.</summary>
internal static class RecordTimes
{
    /// <summary>How long a repetition gets the first result. No mark lasts longer.</summary>
    public static readonly TimeSpan Remembered = TimeSpan.FromMinutes(10);

    /// <summary>
    /// How long a record stays beside the mark that replaces it. Replicas of the released versions know no marks, and the clients repeat
    /// a release for 10 s by default.
    /// </summary>
    public static readonly TimeSpan Overlap = TimeSpan.FromSeconds(15);
}
