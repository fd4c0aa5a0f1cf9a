using System.Collections.Concurrent;
using RedisLocking.Connections;
using RedisLocking.Timing;
using RedisLocking.Waiting;
using StackExchange.Redis;

namespace RedisLocking.Quorum;

/// <summary>
/// The channel on which this process learns that a lock was freed, one on each server of a quorum. Each waiting process
/// asks again after a random pause, so that they rarely ask at the same time. The message grants nothing.
/// </summary>
internal sealed class FreedChannel(string channel, MonotonicClock clock, Random random) : IWakeChannel
{
    /// <summary>One or two round trips between servers. Processes that ask within a round trip of each other take votes from each other.</summary>
    private static readonly TimeSpan Spread = TimeSpan.FromMilliseconds(3);

    private readonly RedisChannel _channel = new(channel, RedisChannel.PatternMode.Literal);
    private readonly ConcurrentDictionary<string, IWakeable> _waiting = new(StringComparer.Ordinal);

    // The latest id with which this process waits, by the key of the lock.
    private readonly ConcurrentDictionary<string, string> _idOf = new(StringComparer.Ordinal);

    /// <summary>Subscribes as soon as there is a connection.</summary>
    public void ListenOn(RedisConnection connection) => connection.WhenOpened(
        multiplexer => _ = multiplexer.TrySubscribeAsync(_channel, (_, message) => Tell(message!)));

    // A server remembers for one claim that a process waits, and each ask of another process sets that time again.
    public TimeSpan LongestPause => WaitTimes.AskEvery;

    public bool WantsEcho(TimeSpan now) => false;

    public void Add(string leaseId, IWakeable waiting)
    {
        _waiting[leaseId] = waiting;
        _idOf[waiting.Keys.Lock] = leaseId;
    }

    public void Remove(string leaseId)
    {
        if (_waiting.TryRemove(leaseId, out var waiting))
            _idOf.TryRemove(new KeyValuePair<string, string>(waiting.Keys.Lock, leaseId));
    }

    public void OnSubscribed()
    {
    }

    public void OnNotSubscribed()
    {
    }

    /// <summary>The lock may be free. The pause grows with the number of attempts that have failed.</summary>
    public void Tell(string lockKey, int times = 1)
    {
        if (_idOf.TryGetValue(lockKey, out var leaseId) && _waiting.TryGetValue(leaseId, out var waiting))
            waiting.AskWithin(Pause(times));
    }

    /// <summary>A random delay of up to <paramref name="times"/> × <see cref="Spread"/>.</summary>
    public TimeSpan Pause(int times) => Spread * (times * random.NextDouble());

    public Task CloseAsync(RedisConnection connection, TimeSpan timeout) =>
        connection.Current?.UnsubscribeAsync(_channel, onMessage: null, timeout, clock) ?? Task.CompletedTask;
}
