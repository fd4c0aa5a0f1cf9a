namespace RedisLocking.Testing.Elections;

/// <summary>
/// Adapts an election to <see cref="IDistributedLock"/>. Each acquire attempt campaigns with a new candidate of the in-memory provider.
/// </summary>
internal sealed class CandidateLock(LockName name, Func<IElection> createCandidate, string value) : IDistributedLock
{
    public LockName Name => name;

    public async ValueTask<ILockLease?> TryAcquireAsync(TimeSpan wait, CancellationToken cancellationToken = default) =>
        await createCandidate().TryCampaignAsync(value, wait, cancellationToken).ConfigureAwait(false);

    public async ValueTask<ILockLease> AcquireAsync(TimeSpan wait, CancellationToken cancellationToken = default)
    {
        var lease = await TryAcquireAsync(wait, cancellationToken).ConfigureAwait(false);
        return lease ?? throw new LockConflictException(name, wait);
    }
}
