namespace RedisLocking.Acquisition;

/// <summary>Specifies how the callers in this process are using a lock.</summary>
internal enum LocalUse
{
    /// <summary>The lock has no local queue, so only Redis knows whether it's available.</summary>
    None,

    /// <summary>The lock has a local queue, which a new caller must join.</summary>
    InUse,

    /// <summary>The lock has a local queue, and another caller is known to be waiting for the lock.</summary>
    Contended,
}
