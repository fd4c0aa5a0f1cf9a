using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using RedisLocking.Core.Locks;

namespace RedisLocking.Leases;

/// <summary>Creates the ids and tokens of one provider. No id is used twice. All tokens come from one counter, so they rise for every lock.</summary>
internal sealed class LeaseSource(TimeProvider time)
{
    private static readonly ConcurrentDictionary<DateTimeOffset, StrongBox<long>> ByStartOfClock = new();

    private readonly LeaseIds _ids = new(time);
    private StrongBox<long> _lastToken = new();

    public TimeProvider Time => time;

    /// <summary>Continues the tokens of other sources whose fake clock has started at the same time. Call it before the first grant.</summary>
    public void ContinueTokens()
    {
        if (time != TimeProvider.System)
            _lastToken = ByStartOfClock.GetOrAdd(time.GetUtcNow(), _lastToken);
    }

    /// <summary>
    /// Reads the clock. Call it before entering the table's gate, because the clock may be the application's code, which
    /// must not run under the gate.
    /// </summary>
    public GrantMoment Now() => new(time.GetTimestamp(), (time.GetUtcNow() - DateTimeOffset.UnixEpoch).Ticks / TimeSpan.TicksPerMicrosecond);

    public LeaseGrant Grant(LockName name, LeaseTerms terms, GrantMoment moment) =>
        new(name, _ids.NextAt(moment.UnixMicroseconds, terms.Session is { } session ? SessionText.Suffix(session) : "", terms.Owner), NextToken(moment), terms, moment.Timestamp, time);

    /// <summary>
    /// The clock makes tokens rise across restarts, and the counter makes them rise while the clock stands still. Tokens
    /// in Redis work the same way.
    /// </summary>
    public FencingToken NextToken(GrantMoment moment)
    {
        while (true)
        {
            var last = Volatile.Read(ref _lastToken.Value);
            var next = Math.Max(last + 1, moment.UnixMicroseconds);
            if (Interlocked.CompareExchange(ref _lastToken.Value, next, last) == last)
                return new FencingToken(next);
        }
    }
}

/// <summary>The time of a grant: a monotonic timestamp for its deadline, and the wall clock for its token.</summary>
[StructLayout(LayoutKind.Auto)]
internal readonly record struct GrantMoment(long Timestamp, long UnixMicroseconds);

/// <summary>The values of a new lease.</summary>
[StructLayout(LayoutKind.Auto)]
internal readonly record struct LeaseGrant(LockName Name, string LeaseId, FencingToken Token, LeaseTerms Terms, long GrantedAt, TimeProvider Time);
