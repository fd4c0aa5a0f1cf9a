namespace RedisLocking.TestSupport;

/// <summary>Allows or blocks the traffic in one direction.</summary>
internal sealed class TrafficGate
{
    // Null while the gate is open. Otherwise, it completes when the gate opens.
    private TaskCompletionSource? _closed;

    /// <summary>Waits until the gate is open.</summary>
    public Task WaitUntilOpenAsync(CancellationToken cancellationToken) => Volatile.Read(ref _closed)?.Task.WaitAsync(cancellationToken) ?? Task.CompletedTask;

    public void Close() => Interlocked.CompareExchange(ref _closed, new(TaskCreationOptions.RunContinuationsAsynchronously), null);

    public void Open() => Interlocked.Exchange(ref _closed, null)?.SetResult();
}
