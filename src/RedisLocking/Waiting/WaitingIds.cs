using System.Collections.Concurrent;
using RedisLocking.Timing;

namespace RedisLocking.Waiting;

/// <summary>The ids with which a process waits in queues. Passes messages on to them, and decides how long they may be quiet.</summary>
internal abstract class WaitingIds : IWakeChannel
{
    private readonly ConcurrentDictionary<string, IWakeable> _waiting = new(StringComparer.Ordinal);
    private int _count;

    protected WaitingIds(TimingWheel wheel) => Echo = new Echo(wheel, AlertAll);

    public Echo Echo { get; }

    public int Count => Volatile.Read(ref _count);

    public TimeSpan LongestPause => Echo.IsHeard ? WaitTimes.LongestPause(Count) : WaitTimes.AskEvery;

    public void Add(string leaseId, IWakeable waiting)
    {
        if (_waiting.TryAdd(leaseId, waiting))
            Interlocked.Increment(ref _count);
    }

    public void Remove(string leaseId)
    {
        if (_waiting.TryRemove(leaseId, out _))
            Interlocked.Decrement(ref _count);
    }

    public bool WantsEcho(TimeSpan now) => Echo.TryBegin(now);

    public abstract void OnSubscribed();

    public abstract void OnNotSubscribed();

    /// <summary>Returns false if nothing waits for this grant.</summary>
    protected bool TryGrant(in Grant grant) => _waiting.TryGetValue(grant.LeaseId, out var waiting) && waiting.OnGrantMessage(grant);

    /// <summary>The lock of this id was handed to another waiter, whose claim may run out.</summary>
    protected void Alert(string leaseId)
    {
        if (_waiting.TryGetValue(leaseId, out var waiting))
            waiting.AskWithin(WaitTimes.Claim);
    }

    /// <summary>A holder of the lock of this id ends in this time, without a release.</summary>
    protected void ExpectEnd(string leaseId, TimeSpan left)
    {
        if (_waiting.TryGetValue(leaseId, out var waiting))
            waiting.AskWithin(left);
    }

    private void AlertAll()
    {
        foreach (var (_, waiting) in _waiting)
            waiting.AskWithin(WaitTimes.AskEvery);
    }
}
