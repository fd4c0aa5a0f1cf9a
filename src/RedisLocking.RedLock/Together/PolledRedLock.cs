using RedisLocking.Core.Migration.Together;
using RedLockNet;

namespace RedisLocking.Together;

/// <summary>
/// Polls a held RedLock.net lock, because RedLock.net doesn't signal a loss. The lock is lost if it's no longer acquired, or if it hasn't been
/// extended for 90% of its expiry. RedLock.net normally extends it after half of the expiry.
/// </summary>
/// <remarks>The properties of RedLock.net's own class only read fields. Any other implementation is application code, which might block.</remarks>
internal sealed class PolledRedLock(IRedLock redLock, TimeSpan expiry, TimeProvider time)
    : PolledLease(time, expiry, interval: expiry / PollsPerExpiry, pollMayBlock: redLock is not RedLockNet.SERedis.RedLock)
{
    private const int PollsPerExpiry = 10;

    private int _extendCount = redLock.ExtendCount;

    protected override TimeSpan? Poll(TimeSpan previousPoll)
    {
        if (!redLock.IsAcquired)
            SignalLoss();

        // The time of a new extension is unknown, so assume that it happened at the previous poll.
        var previousExtendCount = _extendCount;
        _extendCount = redLock.ExtendCount;
        return _extendCount == previousExtendCount ? null : previousPoll;
    }

    protected override ValueTask ReleaseCoreAsync() => OldHandles.ReleaseAsync(redLock);
}
