namespace RedisLocking.TestSupport;

/// <summary>An async flow beside the test's own, which holds a lease. The test decides when it continues.</summary>
public sealed class HoldingFlow<TLease>(TLease lease, ExecutionContext context) : IAsyncDisposable
    where TLease : IAsyncDisposable
{
    public TLease Lease => lease;

    /// <summary>Makes a call in this flow.</summary>
    public Task<T> Start<T>(Func<ValueTask<T>> call)
    {
        Task<T>? started = null;
        ExecutionContext.Run(context, _ => started = call().AsTask(), null);
        return started!;
    }

    public ValueTask DisposeAsync() => lease.DisposeAsync();
}

public static class HoldingFlow
{
    /// <summary>Acquires a lease in a new flow.</summary>
    public static async Task<HoldingFlow<TLease>> StartAsync<TLease>(Func<ValueTask<TLease>> acquire)
        where TLease : IAsyncDisposable =>
        new(await acquire(), ExecutionContext.Capture()!);
}
