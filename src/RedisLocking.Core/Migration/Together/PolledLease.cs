using System.Diagnostics.CodeAnalysis;
using RedisLocking.Core.Threads;

namespace RedisLocking.Core.Migration.Together;

/// <summary>
/// Represents a held lock that expires unless the old library extends it. The old libraries need the thread pool to extend a lock and to detect
/// its loss. This class polls for extensions, and signals the loss when a deadline passes, without depending on the thread pool.
/// </summary>
/// <remarks>The <em>old library</em> is the lock library that the application is migrating from, such as DistributedLock or RedLock.net.</remarks>
[SuppressMessage("Design", "CA1001", Justification = "The cancellation source has no timer to dispose, and holders might still use its token.")]
internal abstract class PolledLease : IOldLease
{
    private readonly Lock _gate = new();
    private readonly CancellationTokenSource _lost = new();
    private readonly TimeProvider _time;
    private readonly TimeSpan _validity;
    private readonly TimeSpan _interval;
    private readonly ITimer _pollTimer;
    private readonly ITimer _deadlineTimer;
    private TimeSpan _lastPollTime;
    private TimeSpan _deadline;
    private bool _isStopped;

    /// <summary>Initializes the lease. Polling doesn't start until <see cref="Start"/> is called.</summary>
    /// <param name="time">The clock.</param>
    /// <param name="expiry">The time for which the lock remains valid after an extension.</param>
    /// <param name="interval">The polling interval. It's also the safety margin: the lock is considered lost this long before it can expire.</param>
    /// <param name="pollMayBlock">Whether <see cref="Poll"/> calls application code, in which case it runs on the thread pool.</param>
    protected PolledLease(TimeProvider time, TimeSpan expiry, TimeSpan interval, bool pollMayBlock)
    {
        _time = time;
        _validity = expiry - interval;
        _interval = interval;
        _deadlineTimer = ThreadTimer.Create(time, _ => OnDeadline(), state: null);
        _pollTimer = pollMayBlock
            ? time.CreateTimer(_ => OnPoll(), state: null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan)
            : ThreadTimer.Create(time, _ => OnPoll(), state: null);
    }

    public CancellationToken Lost => _lost.Token;

    public bool IsHeld
    {
        get
        {
            lock (_gate)
                return !_isStopped && Now < _deadline;
        }
    }

    private TimeSpan Now => _time.GetElapsedTime(startingTimestamp: 0);

    /// <summary>Starts polling, and returns this lease.</summary>
    /// <param name="requestedAt">The timestamp at which the lock was requested from the old library.</param>
    public IOldLease Start(long requestedAt)
    {
        // The old libraries retry while they wait, and don't report when they sent the successful attempt. Assume that it was at most one interval ago.
        var timeSinceRequest = _time.GetElapsedTime(requestedAt);
        var assumedAge = timeSinceRequest < _interval ? timeSinceRequest : _interval;
        lock (_gate)
        {
            _lastPollTime = Now - assumedAge;
            _deadline = _lastPollTime + _validity;
            Arm_NeedsGate(_pollTimer, _interval);
            Arm_NeedsGate(_deadlineTimer, _deadline - Now);
        }

        return this;
    }

    public ValueTask ReleaseAsync()
    {
        _ = TryStopPolling(); // The old lock is released even if a loss has already stopped the polling.
        return ReleaseCoreAsync();
    }

    /// <summary>Checks whether the old library has extended the lock. Calls never overlap.</summary>
    /// <param name="previousPoll">The time of the previous poll. An extension that no previous poll has seen is assumed to have started at that time.</param>
    /// <returns>
    /// The assumed start time of the most recent extension, on the same clock as <paramref name="previousPoll"/>, or null if none was found.
    /// </returns>
    protected abstract TimeSpan? Poll(TimeSpan previousPoll);

    protected abstract ValueTask ReleaseCoreAsync();

    protected void SignalLoss()
    {
        if (TryStopPolling())
            LossThreads.Cancel(_lost);
    }

    private void OnPoll()
    {
        var now = Now;
        var extendedAt = Poll(_lastPollTime);
        lock (_gate)
        {
            _lastPollTime = now;
            var extendedDeadline = extendedAt + _validity;
            if (extendedDeadline is { } deadline && deadline > _deadline)
                _deadline = deadline;
            Arm_NeedsGate(_pollTimer, _interval);
        }
    }

    private void OnDeadline()
    {
        lock (_gate)
        {
            var remaining = _deadline - Now;
            if (remaining > TimeSpan.Zero)
            {
                Arm_NeedsGate(_deadlineTimer, remaining);
                return;
            }
        }

        SignalLoss();
    }

    private void Arm_NeedsGate(ITimer timer, TimeSpan after)
    {
        if (_isStopped)
            return;

        var dueTime = TimeSpan.FromTicks(Math.Max(after.Ticks, TimeSpan.TicksPerMillisecond));
        timer.Change(dueTime, Timeout.InfiniteTimeSpan);
    }

    private bool TryStopPolling()
    {
        lock (_gate)
        {
            if (_isStopped)
                return false;
            _isStopped = true;
        }

        _pollTimer.Dispose();
        _deadlineTimer.Dispose();
        return true;
    }
}
