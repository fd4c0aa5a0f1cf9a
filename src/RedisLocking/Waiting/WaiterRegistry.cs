using System.Collections.Concurrent;
using RedisLocking.Timing;

namespace RedisLocking.Waiting;

/// <summary>
/// Tracks the lease IDs with which this process waits in queues in Redis, routes messages to their waiters, and determines how
/// often the waiters must poll.
/// </summary>
/// <remarks>
/// <para>
/// An ID is added before it's sent to Redis, because a message can arrive before the reply. It's removed when it leaves the queue, or when the lock
/// entry that it acquired is released or lost. Messages are only hints: a waiter acquires a lock only through the reply to its own call, so a lost
/// message causes a delay and nothing else.
/// </para>
/// <para>Message delivery is in one of two states, which <see cref="Probe"/> tracks:</para>
/// <list type="bullet">
/// <item>Unconfirmed. Waiters call Redis every <see cref="WaitTimes.PollInterval"/>. This is the initial state.</item>
/// <item>Confirmed, after a probe message has arrived. Waiters can extend the interval up to <see cref="WaitTimes.GetMaxPollInterval"/>.</item>
/// </list>
/// <para>
/// Delivery becomes unconfirmed again if a probe is late, a connection changes, or the subscription is renewed. Every waiter then calls Redis within
/// the base interval, because it might have missed a message.
/// </para>
/// </remarks>
internal abstract class WaiterRegistry : IWakeChannel
{
    private readonly ConcurrentDictionary<string, IWakeable> _waiting = new(StringComparer.Ordinal);
    private int _count;

    protected WaiterRegistry(TimingWheel wheel) => Probe = new PubSubProbe(wheel, AlertAll);

    public PubSubProbe Probe { get; }

    public int Count => Volatile.Read(ref _count);

    public TimeSpan MaxPollInterval => Probe.IsDeliveryConfirmed ? WaitTimes.GetMaxPollInterval(Count) : WaitTimes.PollInterval;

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

    public bool TryBeginProbe(TimeSpan now) => Probe.TryBegin(now);

    public abstract void OnSubscribed();

    public abstract void OnNotSubscribed();

    /// <summary>Delivers a handoff message. Returns false if no waiter accepts it.</summary>
    protected bool TryDeliverHandoff(in HandoffMessage handoff)
    {
        if (!_waiting.TryGetValue(handoff.LeaseId, out var waiting))
            return false;
        return waiting.OnHandoffMessage(handoff);
    }

    /// <summary>
    /// Makes a waiter check its lock within one handoff window, because the lock might become free without another message. For example, it was
    /// handed to another waiter, whose handoff window might expire unused.
    /// </summary>
    protected void Alert(string leaseId)
    {
        if (_waiting.TryGetValue(leaseId, out var waiting))
            waiting.PollWithin(WaitTimes.HandoffWindow);
    }

    /// <summary>Notifies a waiter that a lease on its lock expires after <paramref name="remaining"/> without a release.</summary>
    protected void NotifyOfExpiration(string leaseId, TimeSpan remaining)
    {
        if (_waiting.TryGetValue(leaseId, out var waiting))
            waiting.PollWithin(remaining);
    }

    private void AlertAll()
    {
        foreach (var (_, waiting) in _waiting)
            waiting.PollWithin(WaitTimes.PollInterval);
    }
}
