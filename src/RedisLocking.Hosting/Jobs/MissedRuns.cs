namespace RedisLocking.Jobs;

/// <summary>
/// Specifies how to handle occurrences that couldn't start on time, because no instance was running, the store was unavailable, or the previous
/// run hadn't completed. An interrupted run is always restarted, regardless of how late it is.
/// </summary>
public enum MissedRuns
{
    /// <summary>The latest missed occurrence runs as soon as possible. The others are skipped.</summary>
    RunLatest,

    /// <summary>All missed occurrences run, in order.</summary>
    RunAll,

    /// <summary>An occurrence is skipped if it's more than a minute late, or if it became due before the last successful run completed.</summary>
    Skip,
}
