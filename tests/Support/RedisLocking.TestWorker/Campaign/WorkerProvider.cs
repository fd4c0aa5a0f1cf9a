namespace RedisLocking.TestWorker.Campaign;

/// <summary>Wraps a provider and its current session. Both can be closed while flows are using them.</summary>
internal sealed class WorkerProvider(ILockProvider locks) : IAsyncDisposable
{
    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(100);

    private Task _sessions = Task.CompletedTask;
    private volatile ILockSession? _session;
    private volatile bool _isClosed;

    public ILockProvider Locks => locks;

    /// <summary>Gets the open session, or null if there is none.</summary>
    public ILockSession? Session => _session;

    /// <summary>Gets a value indicating whether disposal has started.</summary>
    public bool IsClosed => _isClosed;

    /// <summary>Returns whether a call failed because this provider is closed.</summary>
    public bool IsClosedError(Exception failure) => failure is ObjectDisposedException && _isClosed;

    /// <summary>
    /// Opens sessions sequentially. Each is closed when it's lost, or after a few seconds unless <see cref="HolderWatch.HoldUntilLost"/> is set.
    /// </summary>
    public void StartSessions(TimeSpan ttl, Random random, HolderWatch watch) => _sessions = Task.Run(async () =>
    {
        while (!_isClosed)
        {
            try
            {
                await UseSessionAsync(ttl, TimeSpan.FromMilliseconds(random.Next(2000, 6000)), watch);
            }
            catch (Exception failure) when (failure is LockUnavailableException || IsClosedError(failure))
            {
                await Task.Delay(RetryInterval);
            }
        }
    });

    public async ValueTask DisposeAsync()
    {
        _isClosed = true;
        await ((IAsyncDisposable)locks).DisposeAsync();
        await _sessions;
    }

    private async Task UseSessionAsync(TimeSpan ttl, TimeSpan length, HolderWatch watch)
    {
        await using var session = await locks.OpenSessionAsync(ttl);
        _session = session;
        do
            await Task.Delay(length, session.Lost).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ForceYielding);
        while (watch.HoldUntilLost && !session.Lost.IsCancellationRequested);
        _session = null;
    }
}
