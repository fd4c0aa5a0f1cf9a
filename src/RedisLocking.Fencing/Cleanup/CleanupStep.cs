namespace RedisLocking.Cleanup;

/// <summary>Removes the old rows of one table or database, and returns their number.</summary>
internal sealed record CleanupStep(Func<IServiceProvider, FencingCleanupOptions, CancellationToken, Task<long>> RemoveAsync);
