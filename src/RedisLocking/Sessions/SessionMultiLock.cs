using RedisLocking.Acquisition;
using RedisLocking.Core.Locks;
using RedisLocking.Core.Locks.MultiLocks;
using RedisLocking.MultiLocks;

namespace RedisLocking.Sessions;

/// <summary>Represents multiple mutexes of a session as a single lock.</summary>
internal sealed class SessionMultiLock(RedisSession session, RedisLock[] locks, MultiLockAcquirer acquirer) : RedisMultiLock(locks, acquirer)
{
    protected override async ValueTask<MultiLockAttempt> AttemptAsync(TimeSpan wait, OnConflict onConflict, CancellationToken cancellationToken)
    {
        session.ThrowIfOver(Name);
        try
        {
            return await base.AttemptAsync(wait, onConflict, cancellationToken).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is LockUnavailableException or ObjectDisposedException)
        {
            session.DetectLossAndThrowIfOver(Name, failure);
            throw;
        }
    }
}
