using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using RedisLocking.Core.Locks;

namespace RedisLocking.Leases;

/// <summary>
/// Creates the unique lease IDs and the fencing tokens of one provider. All tokens come from one counter, so they increase for every lock.
/// </summary>
internal sealed class LeaseSource(TimeProvider time)
{
    private static readonly ConcurrentDictionary<DateTimeOffset, StrongBox<long>> CountersByClockStart = new();

    private readonly LeaseIds _ids = new(time);
    private StrongBox<long> _lastToken = new();

    public TimeProvider Time => time;

    /// <summary>
    /// Shares the token counter with other sources whose fake clocks started at the same time. This must be done before the first
    /// acquisition.
    /// </summary>
    public void ShareTokenCounter()
    {
        if (time != TimeProvider.System)
            _lastToken = CountersByClockStart.GetOrAdd(time.GetUtcNow(), _lastToken);
    }

    /// <summary>
    /// Reads the clock. The caller must not hold the lock that guards the lock table, because the clock can be application code.
    /// </summary>
    public GrantMoment ReadClock()
    {
        var timestamp = time.GetTimestamp();
        var sinceEpoch = time.GetUtcNow() - DateTimeOffset.UnixEpoch;
        return new GrantMoment(timestamp, sinceEpoch.Ticks / TimeSpan.TicksPerMicrosecond);
    }

    public LeaseGrant CreateGrant(LockName name, LeaseTerms terms, GrantMoment moment)
    {
        var suffix = terms.Session is { } session ? SessionIds.GetLeaseIdSuffix(session) : "";
        var leaseId = _ids.NextAt(moment.UnixMicroseconds, suffix, terms.Owner);
        return new LeaseGrant(name, leaseId, NextToken(moment), terms, moment.Timestamp, time);
    }

    /// <summary>
    /// Returns the next fencing token. As in Redis, the clock makes tokens increase across restarts, and the counter makes them increase
    /// while the clock doesn't advance.
    /// </summary>
    public FencingToken NextToken(GrantMoment moment)
    {
        while (true)
        {
            var last = Volatile.Read(ref _lastToken.Value);
            var next = Math.Max(last + 1, moment.UnixMicroseconds);
            var observed = Interlocked.CompareExchange(ref _lastToken.Value, next, last);
            if (observed == last)
                return new FencingToken(next);
        }
    }
}

/// <summary>Represents the time of an acquisition: a monotonic timestamp for its deadline, and the wall clock for its token.</summary>
[StructLayout(LayoutKind.Auto)]
internal readonly record struct GrantMoment(long Timestamp, long UnixMicroseconds);

/// <summary>Contains the values that initialize a new lease. <c>GrantedAt</c> is a monotonic timestamp from <c>Time</c>.</summary>
[StructLayout(LayoutKind.Auto)]
internal readonly record struct LeaseGrant(LockName Name, string LeaseId, FencingToken Token, LeaseTerms Terms, long GrantedAt, TimeProvider Time);
