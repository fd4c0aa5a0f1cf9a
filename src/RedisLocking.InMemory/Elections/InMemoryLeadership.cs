using RedisLocking.Core.Locks.Elections;
using RedisLocking.Leases;

namespace RedisLocking.Elections;

/// <summary>Represents the lease of a leader in an in-memory election.</summary>
internal sealed class InMemoryLeadership(LeaseGrant grant, ILeaseTable table) : InMemoryLease(grant, table), ILeadership
{
    private string _value = "";

    public string Value => Volatile.Read(ref _value);

    public ValueTask ProclaimAsync(string value, CancellationToken cancellationToken = default)
    {
        LeaderValue.Validate(value);
        if (cancellationToken.IsCancellationRequested)
            return ValueTask.FromCanceled(cancellationToken);

        try
        {
            if (!TryProclaim(value))
                ThrowIfLost();
            return ValueTask.CompletedTask;
        }
        catch (LockLostException lost)
        {
            return ValueTask.FromException(lost);
        }
    }

    /// <summary>Proclaims a value. Returns false if this lease no longer leads.</summary>
    public bool TryProclaim(string value)
    {
        if (!IsLive)
            return false;
        return Table.Proclaim(this, value, whileLeading: () => Volatile.Write(ref _value, value));
    }
}
