namespace RedisLocking.Server.Overview;

/// <summary>
/// Caches the list of callers that wait for a lock while they hold other locks. All clients share the list, because building it can require reading a
/// thousand locks from the store.
/// </summary>
internal sealed class WaitCache
{
    private static readonly TimeSpan MinReadInterval = TimeSpan.FromMilliseconds(400);

    private readonly SharedOperation _reads;
    private volatile IReadOnlyList<LockWait> _waits = [];

    public WaitCache(ILockAdministration administration, TimeProvider time) =>
        _reads = new SharedOperation(() => RefreshAsync(administration), MinReadInterval, time);

    /// <summary>Returns the waits from a recent or a new read, and the time of that read.</summary>
    /// <exception cref="LockUnavailableException">The store didn't respond.</exception>
    public async Task<(IReadOnlyList<LockWait> Waits, DateTimeOffset ReadAt)> ReadAsync(CancellationToken cancellationToken)
    {
        await _reads.EnsureFreshAsync().WaitAsync(cancellationToken);
        var readAt = _reads.ResultTime!.Value;
        return (_waits, readAt);
    }

    private async Task RefreshAsync(ILockAdministration administration) => _waits = await administration.ListWaitsAsync(CancellationToken.None);
}
