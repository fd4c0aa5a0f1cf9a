namespace RedisLocking.Core.Locks.Elections;

/// <summary>
/// Provides the base class for the elections of all providers. It validates arguments and ensures that a candidate runs only one campaign
/// at a time.
/// </summary>
internal abstract class Election(LockName name) : IElection
{
    private readonly Lock _gate = new();
    private bool _isCampaigning;
    private LockLease? _leadership;

    public LockName Name => name;

    public ValueTask<ILeadership> CampaignAsync(string value, CancellationToken cancellationToken = default)
    {
        LeaderValue.Validate(value);
        MarkCampaigningOrThrow();
        return RunCampaignAsync(value, Timeout.InfiniteTimeSpan, cancellationToken)!; // Only a wait that times out returns null.
    }

    public ValueTask<ILeadership?> TryCampaignAsync(string value, TimeSpan wait, CancellationToken cancellationToken = default)
    {
        LeaderValue.Validate(value);
        if (wait < TimeSpan.Zero && wait != Timeout.InfiniteTimeSpan)
        {
            throw new ArgumentOutOfRangeException(
                nameof(wait), wait, $"The wait for the leadership of election '{name}' must be 0 or more, or Timeout.InfiniteTimeSpan.");
        }

        MarkCampaigningOrThrow();
        return RunCampaignAsync(value, wait, cancellationToken);
    }

    public abstract ValueTask<LeaderInfo?> GetLeaderAsync(CancellationToken cancellationToken = default);

    public abstract IAsyncEnumerable<LeadershipChange> ObserveAsync(CancellationToken cancellationToken = default);

    /// <summary>
    /// Waits until this candidate leads, and proclaims the value. Returns an <see cref="ILeadership"/>, or null if
    /// another candidate led during the whole wait.
    /// </summary>
    /// <param name="value">The value to proclaim.</param>
    /// <param name="wait">The maximum time to wait, which is nonnegative or infinite.</param>
    /// <param name="cancellationToken">A cancellation token that cancels the wait.</param>
    protected abstract ValueTask<LockLease?> CampaignCoreAsync(string value, TimeSpan wait, CancellationToken cancellationToken);

    private async ValueTask<ILeadership?> RunCampaignAsync(string value, TimeSpan wait, CancellationToken cancellationToken)
    {
        LockLease? leadership = null;
        try
        {
            leadership = await CampaignCoreAsync(value, wait, cancellationToken).ConfigureAwait(false);
            return (ILeadership?)leadership;
        }
        finally
        {
            lock (_gate)
            {
                _leadership = leadership;
                _isCampaigning = false;
            }
        }
    }

    private void MarkCampaigningOrThrow()
    {
        lock (_gate)
        {
            if (_isCampaigning)
            {
                throw new InvalidOperationException(
                    $"This candidate of election '{name}' is already campaigning. Call Election() again to create another candidate.");
            }

            if (_leadership is { IsLive: true })
            {
                throw new InvalidOperationException(
                    $"This candidate already leads election '{name}' and would wait for itself. "
                    + "Resign first, or call Election() again to create another candidate.");
            }

            _isCampaigning = true;
        }
    }
}
