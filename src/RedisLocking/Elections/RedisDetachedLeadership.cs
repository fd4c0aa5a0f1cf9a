using RedisLocking.Acquisition;
using RedisLocking.Core.Locks.DetachedLeases;
using RedisLocking.Core.Locks.Elections;
using RedisLocking.DetachedLeases;
using RedisLocking.Scripting;

namespace RedisLocking.Elections;

/// <summary>Represents a detached leadership in Redis.</summary>
internal sealed class RedisDetachedLeadership(DetachedGrant grant, ElectionKind kind, LockKeys keys, LockTable table, AcquisitionServices services)
    : RedisDetachedLease(grant, kind, keys, table, services), IDetachedLeadership
{
    private readonly ElectionKind _election = kind;

    public async ValueTask<bool> ProclaimAsync(string value, CancellationToken cancellationToken = default)
    {
        LeaderValue.Validate(value);
        cancellationToken.ThrowIfCancellationRequested();
        try
        {
            var revision = await _election.ReserveRevisionAsync(Keys, LeaseId, Ttl).ConfigureAwait(false);
            if (revision <= 0)
                return false;

            return await _election.ProclaimAsync(Keys, LeaseId, FencingToken, Ttl, revision, value).ConfigureAwait(false);
        }
        catch (StoreFailure failure)
        {
            var message = $"The leader of election '{Name}' could not proclaim its value, and it is unknown which value Redis has: {failure.Message}.";
            throw new LockUnavailableException(Name, message, failure);
        }
    }
}
