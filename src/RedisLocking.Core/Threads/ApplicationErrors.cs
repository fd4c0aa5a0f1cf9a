namespace RedisLocking.Core.Threads;

/// <summary>Handles exceptions from the application's loggers, listeners and callbacks, which must not interrupt lock operations.</summary>
internal static class ApplicationErrors
{
    /// <summary>
    /// Reports the exception through <see cref="TaskScheduler.UnobservedTaskException"/> instead of logging it, because the logger might be
    /// its source.
    /// </summary>
    public static void Report(Exception error) => _ = Task.FromException(error);
}
