using RedisLocking.Core.Migration.Together;
using RedLockNet;

namespace RedisLocking.Together;

/// <summary>
/// A held lock of RedLock.net, which has no event for a loss. The lock is lost if its status says so, or if RedLock.net has
/// not extended it for nine tenths of the expiry. RedLock.net extends it every half of the expiry.
/// </summary>
/// <remarks>The properties of RedLock.net's own class only read fields. Any other class is the application's.</remarks>
internal sealed class WatchedRedLock(IRedLock redLock, TimeSpan expiry, TimeProvider time)
    : WatchedHold(time, expiry, interval: expiry / 10, lookMayBlock: redLock is not RedLockNet.SERedis.RedLock)
{
    private int _extensions = redLock.ExtendCount;

    protected override TimeSpan? Look(TimeSpan previousLook)
    {
        if (!redLock.IsAcquired)
            Lose();

        var before = _extensions;
        _extensions = redLock.ExtendCount;
        return _extensions == before ? null : previousLook;
    }

    protected override ValueTask ReleaseCoreAsync() => OldHandles.ReleaseAsync(redLock);
}
