namespace RedisLocking.Timing;

/// <summary>Provides an extension method for tasks that their caller no longer awaits.</summary>
internal static class AbandonedTasks
{
    /// <summary>Prevents a later failure of the task from being reported as an unobserved exception.</summary>
    public static void IgnoreFailure(this Task task) =>
        _ = task.ContinueWith(static faulted => faulted.Exception, CancellationToken.None, TaskContinuationOptions.OnlyOnFaulted, TaskScheduler.Default);
}
