namespace RedisLocking.Timing;

/// <summary>Tasks whose caller has stopped waiting.</summary>
internal static class AbandonedTasks
{
    /// <summary>Keeps a later failure from being reported as an unobserved exception.</summary>
    public static void IgnoreFailure(this Task task) =>
        _ = task.ContinueWith(static late => late.Exception, CancellationToken.None, TaskContinuationOptions.OnlyOnFaulted, TaskScheduler.Default);
}
