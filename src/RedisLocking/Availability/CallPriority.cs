namespace RedisLocking.Availability;

/// <summary>Specifies the order in which calls are sent during and after an outage, from first to last.</summary>
internal enum CallPriority
{
    /// <summary>A renewal, a release, or the result of a request or a job.</summary>
    StartedWork,

    /// <summary>The removal of an unused lease ID, which might block an acquisition.</summary>
    Cleanup,

    /// <summary>Any other call that fails its caller at its deadline, such as a new acquisition.</summary>
    Normal,

    /// <summary>A retry for a caller that waits for a lock. If it misses its deadline, the caller continues to wait.</summary>
    WaiterRetry,
}
