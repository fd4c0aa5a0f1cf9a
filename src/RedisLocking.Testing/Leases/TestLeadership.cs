using RedisLocking.Core.Locks.Elections;

namespace RedisLocking.Testing.Leases;

/// <summary>Wraps a leadership of the in-memory provider, so that a test can revoke it.</summary>
internal sealed class TestLeadership(ILeadership granted, TimeSpan? maxHold, TestStore store) : TestLease(granted, maxHold, store), ILeadership
{
    private readonly TestStore _store = store;

    public string Value => granted.Value;

    public ValueTask ProclaimAsync(string value, CancellationToken cancellationToken = default)
    {
        LeaderValue.Validate(value);
        return cancellationToken.IsCancellationRequested ? ValueTask.FromCanceled(cancellationToken) : ProclaimCoreAsync(value, cancellationToken);
    }

    private async ValueTask ProclaimCoreAsync(string value, CancellationToken cancellationToken)
    {
        ThrowIfLost();
        await _store.SimulateCallAndRecordOutageAsync([Name], FencingToken, cancellationToken).ConfigureAwait(false);
        ThrowIfLost();
        await granted.ProclaimAsync(value, cancellationToken).ConfigureAwait(false);
    }
}
