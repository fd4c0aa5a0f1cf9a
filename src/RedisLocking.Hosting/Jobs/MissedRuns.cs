namespace RedisLocking.Jobs;

/// <summary>
/// The rule for occurrences that could not start on time: no server ran, the store was away, or the run before had not ended. A run
/// that was interrupted starts again under every rule, however late.
/// </summary>
public enum MissedRuns
{
    /// <summary>The latest of them runs as soon as it can. The others are skipped.</summary>
    RunLatest,

    /// <summary>All of them run, in their order.</summary>
    RunAll,

    /// <summary>An occurrence is skipped if it is more than a minute late, or was due before the last success.</summary>
    Skip,
}
