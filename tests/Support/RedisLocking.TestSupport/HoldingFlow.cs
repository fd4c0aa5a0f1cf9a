namespace RedisLocking.TestSupport;

/// <summary>Represents a separate async flow that holds a lease. The test controls when code runs in that flow.</summary>
public sealed class HoldingFlow<TLease>(TLease lease, ExecutionContext context) : IAsyncDisposable
    where TLease : IAsyncDisposable
{
    public TLease Lease => lease;

    /// <summary>Starts a call in this async flow.</summary>
    public Task<T> Start<T>(Func<ValueTask<T>> call)
    {
        Task<T>? started = null;
        ExecutionContext.Run(context, _ => started = call().AsTask(), state: null);
        return started!;
    }

    public ValueTask DisposeAsync() => lease.DisposeAsync();
}

/// <summary>Creates <see cref="HoldingFlow{TLease}"/> instances.</summary>
public static class HoldingFlow
{
    /// <summary>Acquires a lease in a new flow.</summary>
    public static async Task<HoldingFlow<TLease>> StartAsync<TLease>(Func<ValueTask<TLease>> acquire)
        where TLease : IAsyncDisposable
    {
        var lease = await acquire();
        return new(lease, ExecutionContext.Capture()!);
    }
}
