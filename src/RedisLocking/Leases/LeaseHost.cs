using System.Text;
using Microsoft.Extensions.Logging;
using RedisLocking.Connections;
using RedisLocking.Core.Locks.Flows;
using RedisLocking.Core.Threads;
using RedisLocking.Diagnostics;
using RedisLocking.Scripting;
using RedisLocking.Timing;

namespace RedisLocking.Leases;

/// <summary>The services that all leases of a provider share: the clock, the timing wheel, metrics and logs. Also ends all leases when the provider closes.</summary>
internal sealed class LeaseHost(MonotonicClock clock, LockMetrics metrics, ILogger logger) : IDisposable
{
    private readonly TaskCompletionSource _allReleased = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int _unreleased;
    private volatile bool _closing;

    public MonotonicClock Clock => clock;

    /// <summary>When the provider was created, by the clock of this machine.</summary>
    public DateTimeOffset StartedAt { get; } = clock.Provider.GetUtcNow();

    public TimingWheel Wheel { get; } = new(clock) { BeforeCalls = LoseExpired };

    public LockMetrics Metrics => metrics;

    public FlowRules Rules { get; init; } = new();

    public ILogger Logger => logger;

    /// <summary>The connection to the server of the locks. Null if they are on several servers.</summary>
    public RedisConnection? Connection { get; init; }

    /// <summary>Links the spans of waiters to those of holders.</summary>
    public HolderTraces? Traces { get; init; }

    /// <summary>The leases whose end somebody follows.</summary>
    public LeaseEnds Ends { get; } = new();

    /// <summary>The provider's setting, for leases that have none of their own, such as those of sessions.</summary>
    public bool ReleasesInBackground { get; init; }

    public BackgroundReleases Background { get; } = new(logger);

    /// <summary>The requests whose callers have left before the answer. Each is open until its grant, if it got one, is given back.</summary>
    public OpenCalls Abandoned { get; } = new();

    public bool IsClosing => _closing;

    public int Unreleased => Volatile.Read(ref _unreleased);

    /// <summary>Completes when Redis no longer has the ids of a lock that callers of this process have left behind so far.</summary>
    public Task CleanedUpAsync(LockName name) =>
        Abandoned.WaitAsync(name) is { IsCompleted: false } requests ? Task.WhenAll(requests, Background.WaitAsync(name)) : Background.WaitAsync(name);

    /// <summary>Counts a new lease. Call it under the gate that a closing table takes, so that the provider waits for a pass that it crosses.</summary>
    public void CountUnreleased() => Interlocked.Increment(ref _unreleased);

    public void Granted(RedisLease lease)
    {
        metrics.Held(lease.Kind);
        if (logger.IsEnabled(LogLevel.Debug)) // After a hand-off, the id is created only when it is read.
            logger.Granted(lease.Name, lease.LeaseId, lease.FencingToken);
    }

    public void Ended(RedisLease lease)
    {
        metrics.Held(lease.Kind, -1);

        // A detached lease still holds its lock, for a time that this process does not know.
        if (metrics.MeasuresHolds && !lease.WasDetached)
            metrics.HeldFor(lease.Kind, Clock.Now - lease.GrantedAt);
    }

    public void Lost(RedisLease lease, LossCause cause)
    {
        metrics.Lost(lease.Kind, cause.Reason);

        // A session may have a hundred thousand leases. Only the loss of the session is logged.
        if (cause != LossCause.Session)
            logger.Lost(lease.Name, lease.LeaseId, cause.Why);
    }

    public void RenewalFailed(RedisLease lease, TimeSpan remaining, StoreFailure failure) =>
        logger.RenewalFailed(lease.Name, lease.LeaseId, remaining, failure.Message);

    public void HeldOverTtl(RedisLease lease, TimeSpan ttl) => logger.HeldOverTtl(lease.Name, lease.LeaseId, ttl);

    public void Released(Hold hold, bool stillOurs)
    {
        metrics.Released(hold.Kind, stillOurs ? LockResults.Released : LockResults.NotOurs);
        logger.Released(hold.Keys.Name, hold.Id, stillOurs);
        CountReleased();
    }

    /// <summary>Counts a hold that another one has replaced, for example after an upgrade, like a released one.</summary>
    public void Replaced(Hold hold)
    {
        metrics.Released(hold.Kind, LockResults.Exchanged);
        CountReleased();
    }

    public void ReleaseFailed(Hold hold, StoreFailure failure)
    {
        metrics.Released(hold.Kind, LockResults.Unavailable);
        logger.ReleaseUnavailable(hold.Keys.Name, hold.Id, failure.Message);
        CountReleased();
    }

    /// <summary>Ends all leases of the lock with a smaller token.</summary>
    public void Forced(string lockKey, FencingToken token)
    {
        using var critical = TimeCritical.Enter();
        LostHolds.Signal(HoldsOfLock(lockKey).Where(hold => hold.Lease is { } lease && lease.FencingToken < token), LossCause.Forced).Report();
    }

    /// <summary>The holds of a lock. It searches all holds, because this is rare, and an index would cost memory for each hold.</summary>
    public IEnumerable<Hold> HoldsOfLock(string lockKey)
    {
        var key = Encoding.UTF8.GetBytes(lockKey);
        return Wheel.Entries().OfType<Hold>().Where(hold => hold.Keys.LockBytes.AsSpan().SequenceEqual(key));
    }

    /// <summary>Signals all leases as lost. The timer continues for holders that release now. The task completes when all leases are released.</summary>
    public Task CloseAsync()
    {
        _closing = true;
        LostHolds.Signal(Wheel.Entries().OfType<Hold>(), LossCause.Shutdown).Report();
        if (Unreleased == 0)
            _allReleased.TrySetResult();
        return _allReleased.Task;
    }

    /// <summary>
    /// Signals all leases as lost. Then waits until all leases are released and the calls in progress have ended, but only until
    /// the deadline. Logs the number of leases that are left.
    /// </summary>
    public async Task CloseAsync(Func<Task> callsEndedAsync, TimeSpan deadline)
    {
        try
        {
            await Task.WhenAll(CloseAsync(), callsEndedAsync(), Background.WaitForAllAsync()).WaitAsync(deadline, clock.Provider).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            LogUnreleased();
        }
    }

    /// <summary>Signals all leases as lost. Then blocks until the releases of disposed leases have ended, because their holders rely on them.</summary>
    /// <param name="deadline">The longest wait, in real time.</param>
    public void Close(TimeSpan deadline)
    {
        _ = CloseAsync();
        Background.WaitForAllAsync().Wait(deadline);
        LogUnreleased();
    }

    private void LogUnreleased()
    {
        if (Unreleased is var count and > 0)
            logger.LeftUnreleased(count);
    }

    public void Dispose() => Wheel.Dispose();

    private static void LoseExpired(List<IScheduled> due, TimeSpan now)
    {
        List<Hold>? expired = null;
        foreach (var entry in due)
        {
            if (entry is Hold hold && hold.IsOverAt(now))
                (expired ??= []).Add(hold);
        }

        if (expired is not null)
            LostHolds.Signal(expired, cause: null).Report();
    }

    private void CountReleased()
    {
        if (Interlocked.Decrement(ref _unreleased) == 0 && _closing)
            _allReleased.TrySetResult();
    }
}
