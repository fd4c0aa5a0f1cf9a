using RedisLocking.Server.Events;

namespace RedisLocking.Server.Contention;

/// <summary>Records how long requests waited for each lock in the last five to ten minutes, across all service instances.</summary>
internal sealed class ContentionTable(TimeProvider time) : ILockObserver
{
    /// <summary>The maximum number of locks that are tracked in one period. Additional locks are ignored.</summary>
    public const int MostLocks = 10_000;

    private static readonly TimeSpan Period = TimeSpan.FromMinutes(5);

    private readonly Lock _gate = new();
    private Dictionary<string, Counts> _before = [];
    private Dictionary<string, Counts> _now = new(StringComparer.Ordinal);
    private DateTimeOffset _beforeBegan = time.GetUtcNow();
    private DateTimeOffset _nowBegan = time.GetUtcNow();

    public void Observe(LockEvent one)
    {
        var isGrant = one.Type is LockEventType.Granted or LockEventType.HandedOff;
        var isAcquireResult = isGrant || one.Type is LockEventType.Refused;
        if (one.Waited is not { } waited || !isAcquireResult)
            return;
        lock (_gate)
        {
            TurnOver();
            if (!_now.TryGetValue(one.Name, out var counts))
            {
                if (_now.Count >= MostLocks)
                    return;
                counts = new Counts();
                _now.Add(one.Name, counts);
            }

            counts.Add(isGrant, waited);
        }
    }

    /// <summary>Returns the locks with waits or failed acquisitions, ordered by descending total wait.</summary>
    /// <param name="most">The maximum number of locks to return.</param>
    /// <param name="includes">Selects locks by name.</param>
    public (DateTimeOffset Since, IReadOnlyList<Contended> Locks) Worst(int most, Func<string, bool> includes)
    {
        lock (_gate)
        {
            TurnOver();
            var all = new Dictionary<string, Counts>(StringComparer.Ordinal);
            foreach (var (name, counts) in _before.Concat(_now).Where(pair => includes(pair.Key)))
            {
                if (!all.TryGetValue(name, out var sum))
                {
                    sum = new Counts();
                    all.Add(name, sum);
                }

                sum.Add(counts);
            }

            var locks = all
                .Where(pair => pair.Value.Waited > 0 || pair.Value.Refusals > 0)
                .OrderByDescending(pair => pair.Value.Waited).ThenByDescending(pair => pair.Value.Refusals).ThenBy(pair => pair.Key, StringComparer.Ordinal)
                .Take(most)
                .Select(pair => new Contended(
                    pair.Key, pair.Value.Grants, pair.Value.Refusals, pair.Value.Waits.Quantile(0.5), pair.Value.Waits.Quantile(0.99)));
            return (_beforeBegan, [.. locks]);
        }
    }

    private void TurnOver()
    {
        var now = time.GetUtcNow();
        if (now - _nowBegan < Period)
            return;
        var isOld = now - _nowBegan >= 2 * Period;
        _before = isOld ? [] : _now;
        _beforeBegan = isOld ? now : _nowBegan;
        _now = new(StringComparer.Ordinal);
        _nowBegan = now;
    }

    private sealed class Counts
    {
        public int Grants { get; private set; }

        public int Refusals { get; private set; }

        /// <summary>Gets the total wait of all requests, in seconds.</summary>
        public double Waited { get; private set; }

        public WaitHistogram Waits { get; } = new();

        public void Add(bool isGrant, double waited)
        {
            if (isGrant)
                Grants++;
            else
                Refusals++;
            Waited += waited;
            Waits.Add(waited);
        }

        public void Add(Counts other)
        {
            Grants += other.Grants;
            Refusals += other.Refusals;
            Waited += other.Waited;
            Waits.Add(other.Waits);
        }
    }
}

/// <summary>Represents the wait statistics of one lock.</summary>
internal sealed record Contended(string Name, int Grants, int Refusals, double P50, double P99);
