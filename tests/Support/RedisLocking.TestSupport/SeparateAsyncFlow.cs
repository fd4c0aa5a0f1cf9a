namespace RedisLocking.TestSupport;

/// <summary>Simulates another caller by running code in an async flow that doesn't inherit the current leases.</summary>
public static class SeparateAsyncFlow
{
    /// <summary>Runs the operation on the thread pool without flowing the execution context.</summary>
    public static Task<T> RunAsync<T>(Func<Task<T>> operation)
    {
        using (ExecutionContext.SuppressFlow())
            return Task.Run(operation);
    }
}
