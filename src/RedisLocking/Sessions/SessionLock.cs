using RedisLocking.Acquisition;
using RedisLocking.Core.Locks;
using RedisLocking.Scripting;

namespace RedisLocking.Sessions;

/// <summary>
/// Represents a lock in a session. It behaves like any other lock, except that it throws a specific exception if the session is closed or lost.
/// </summary>
internal sealed class SessionLock(RedisSession session, LockKind kind, LockKeys keys, LeaseTerms terms, LockTable table) : RedisLock(kind, keys, terms, table)
{
    public override bool BelongsToSession => true;

    protected override async ValueTask<ILockLease?> AcquireCoreAsync(TimeSpan wait, OnConflict onConflict, CancellationToken cancellationToken)
    {
        session.ThrowIfOver(Name);
        try
        {
            return await base.AcquireCoreAsync(wait, onConflict, cancellationToken).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is LockUnavailableException or ObjectDisposedException)
        {
            session.DetectLossAndThrowIfOver(Name, failure);
            throw;
        }
    }
}
