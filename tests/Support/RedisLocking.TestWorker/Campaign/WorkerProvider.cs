namespace RedisLocking.TestWorker.Campaign;

/// <summary>A provider and its session. Both are closed while flows use them.</summary>
internal sealed class WorkerProvider(ILockProvider locks) : IAsyncDisposable
{
    private static readonly TimeSpan BetweenSessions = TimeSpan.FromMilliseconds(100);

    private Task _sessions = Task.CompletedTask;
    private volatile ILockSession? _session;
    private volatile bool _isClosed;

    public ILockProvider Locks => locks;

    /// <summary>Null while none is open.</summary>
    public ILockSession? Session => _session;

    /// <summary>Whether the closing has begun.</summary>
    public bool IsClosed => _isClosed;

    /// <summary>Whether a call has failed because this provider is closed.</summary>
    public bool IsClosedError(Exception failure) => failure is ObjectDisposedException && _isClosed;

    /// <summary>Opens one session after the other. Each is closed when it is lost, or after some seconds unless the holders stay.</summary>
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
                await Task.Delay(BetweenSessions);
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
        while (watch.HoldersStay && !session.Lost.IsCancellationRequested);
        _session = null;
    }
}
