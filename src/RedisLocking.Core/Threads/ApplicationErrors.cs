namespace RedisLocking.Core.Threads;

/// <summary>Exceptions of the application's loggers, listeners and callbacks. They must not interrupt the work on a lock.</summary>
internal static class ApplicationErrors
{
    /// <summary>Leaves the exception to <see cref="TaskScheduler.UnobservedTaskException"/>, because the logger may be its source.</summary>
    public static void Report(Exception error) => _ = Task.FromException(error);
}
