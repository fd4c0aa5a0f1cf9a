namespace RedisLocking.AspNetCore.Idempotency;

/// <summary>What the records of a key mean for a request.</summary>
internal abstract record Verdict
{
    /// <summary>The request runs, and stores its answer in this record.</summary>
    public sealed record Run(RecordAddress Record) : Verdict;

    /// <summary>An earlier request has left this answer.</summary>
    public sealed record Replay(KeptAnswer Answer) : Verdict;

    /// <summary>Another request with the key is running.</summary>
    public sealed record Busy : Verdict;

    /// <summary>The key belongs to a request with another content.</summary>
    public sealed record Reused : Verdict;
}
