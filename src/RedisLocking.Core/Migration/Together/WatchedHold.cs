using System.Diagnostics.CodeAnalysis;
using RedisLocking.Core.Threads;

namespace RedisLocking.Core.Migration.Together;

/// <summary>
/// A held lock of an old library that expires unless the library extends it. The old libraries need the thread pool to extend a
/// lock and to notice its loss. This class looks for extensions, and signals the loss by the clock, without the pool.
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "A source without a timer has nothing to dispose, and holders may still use its token.")]
internal abstract class WatchedHold : IOldHold
{
    private readonly Lock _gate = new();
    private readonly CancellationTokenSource _lost = new();
    private readonly TimeProvider _time;
    private readonly TimeSpan _validity;
    private readonly TimeSpan _interval;
    private readonly ITimer _lookTimer;
    private readonly ITimer _deadlineTimer;
    private TimeSpan _looked;
    private TimeSpan _deadline;
    private bool _hasEnded;

    /// <param name="time">The clock.</param>
    /// <param name="expiry">How long the lock lasts after an extension.</param>
    /// <param name="interval">The time between two looks. The lock counts as lost this long before it can expire.</param>
    /// <param name="lookMayBlock">Whether <see cref="Look"/> calls unknown code. It then runs on the thread pool.</param>
    protected WatchedHold(TimeProvider time, TimeSpan expiry, TimeSpan interval, bool lookMayBlock)
    {
        (_time, _validity, _interval) = (time, expiry - interval, interval);
        _deadlineTimer = ThreadTimer.Create(time, _ => OnDeadline(), null);
        _lookTimer = lookMayBlock
            ? time.CreateTimer(_ => OnLook(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan)
            : ThreadTimer.Create(time, _ => OnLook(), null);
    }

    public CancellationToken Lost => _lost.Token;

    public bool IsHeld
    {
        get
        {
            lock (_gate)
                return !_hasEnded && Now < _deadline;
        }
    }

    private TimeSpan Now => _time.GetElapsedTime(0);

    /// <summary>Starts the watch, and returns this hold.</summary>
    /// <param name="requested">The timestamp at which the library was asked for the lock.</param>
    public IOldHold Start(long requested)
    {
        // The libraries do not say when they sent the last attempt of a wait. It is assumed to be one interval old at most.
        var age = _time.GetElapsedTime(requested);
        lock (_gate)
        {
            _looked = Now - (age < _interval ? age : _interval);
            _deadline = _looked + _validity;
            Arm_NeedsGate(_lookTimer, _interval);
            Arm_NeedsGate(_deadlineTimer, _deadline - Now);
        }

        return this;
    }

    public ValueTask ReleaseAsync()
    {
        TryEnd();
        return ReleaseCoreAsync();
    }

    /// <summary>Returns a time from which the lock lasts for its expiry, or null if it has found none. Calls do not overlap.</summary>
    /// <param name="previousLook">An extension that this call is the first to see began after this time.</param>
    protected abstract TimeSpan? Look(TimeSpan previousLook);

    protected abstract ValueTask ReleaseCoreAsync();

    protected void Lose()
    {
        if (TryEnd())
            LossThreads.Cancel(_lost);
    }

    private void OnLook()
    {
        var now = Now;
        var extended = Look(_looked);
        lock (_gate)
        {
            _looked = now;
            if (extended + _validity is { } deadline && deadline > _deadline)
                _deadline = deadline;
            Arm_NeedsGate(_lookTimer, _interval);
        }
    }

    private void OnDeadline()
    {
        lock (_gate)
        {
            if (_deadline - Now is { Ticks: > 0 } left)
            {
                Arm_NeedsGate(_deadlineTimer, left);
                return;
            }
        }

        Lose();
    }

    private void Arm_NeedsGate(ITimer timer, TimeSpan after)
    {
        if (!_hasEnded)
            timer.Change(TimeSpan.FromTicks(Math.Max(after.Ticks, TimeSpan.TicksPerMillisecond)), Timeout.InfiniteTimeSpan);
    }

    private bool TryEnd()
    {
        lock (_gate)
        {
            if (_hasEnded)
                return false;
            _hasEnded = true;
        }

        _lookTimer.Dispose();
        _deadlineTimer.Dispose();
        return true;
    }
}
