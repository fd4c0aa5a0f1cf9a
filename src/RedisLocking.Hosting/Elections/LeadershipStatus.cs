namespace RedisLocking.Elections;

/// <summary>Tracks the current state of a candidate.</summary>
internal sealed class LeadershipStatus(LockName election) : ILeadershipStatus
{
    private volatile Term? _term;
    private volatile Exception? _failure;

    public LockName Election => election;

    public bool IsLeader => Current is not null;

    public FencingToken? FencingToken => Current?.Lease.FencingToken;

    public DateTimeOffset? Since => Current?.Since;

    public Exception? LastFailure => _failure;

    // A cancellation token reports the cancellation before its callbacks run, so this property is already null in the callbacks for a loss.
    private Term? Current => _term is { Lease.Lost.IsCancellationRequested: false } term ? term : null;

    public void StartLeading(ILeadership lease, DateTimeOffset since)
    {
        _failure = null;
        _term = new Term(lease, since);
    }

    public void StopLeading() => _term = null;

    public void RecordFailure(Exception failure) => _failure = failure;

    private sealed record Term(ILeadership Lease, DateTimeOffset Since);
}
