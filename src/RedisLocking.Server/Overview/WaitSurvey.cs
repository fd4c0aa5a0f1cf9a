namespace RedisLocking.Server.Overview;

/// <summary>Reads the waits for all clients together, because one listing reads up to a thousand locks.</summary>
internal sealed class WaitSurvey
{
    private static readonly TimeSpan BetweenReads = TimeSpan.FromMilliseconds(400);

    private readonly SharedWork _reads;
    private volatile IReadOnlyList<LockWait> _waits = [];

    public WaitSurvey(ILockAdministration administration, TimeProvider time) =>
        _reads = new SharedWork(async () => _waits = await administration.ListWaitsAsync(CancellationToken.None), BetweenReads, time);

    /// <exception cref="LockUnavailableException">The store did not answer.</exception>
    public async Task<IReadOnlyList<LockWait>> ReadAsync(CancellationToken cancellationToken)
    {
        await _reads.DoneAsync().WaitAsync(cancellationToken);
        return _waits;
    }
}
