using RedisLocking.Server.Events;

namespace RedisLocking.Server.Contention;

/// <summary>
/// Records how long requests waited for each lock, across all service instances. The statistics cover the current five-minute period and the previous one,
/// which are the last five to ten minutes unless this instance started more recently.
/// </summary>
internal sealed class ContentionTable(TimeProvider time) : ILockObserver
{
    /// <summary>The maximum number of locks that are tracked in one period. Additional locks are ignored.</summary>
    public const int MaxLocks = 10_000;

    private static readonly TimeSpan Period = TimeSpan.FromMinutes(5);

    private readonly Lock _gate = new();
    private Dictionary<string, Counts> _previous = [];
    private Dictionary<string, Counts> _current = new(StringComparer.Ordinal);
    private DateTimeOffset _previousStart = time.GetUtcNow();
    private DateTimeOffset _currentStart = time.GetUtcNow();

    public void Observe(LockEvent lockEvent)
    {
        var isAcquireResult = lockEvent.Type is LockEventType.Granted or LockEventType.HandedOff or LockEventType.Refused;
        if (lockEvent.Waited is not { } waitSeconds || !isAcquireResult)
            return;
        lock (_gate)
        {
            Rotate_NeedsGate();
            if (!_current.TryGetValue(lockEvent.Name, out var counts))
            {
                if (_current.Count >= MaxLocks)
                    return;
                counts = new Counts();
                _current.Add(lockEvent.Name, counts);
            }

            counts.Add(lockEvent, waitSeconds);
        }
    }

    /// <summary>Returns the locks with waits or failed acquisitions, ordered by descending total wait.</summary>
    /// <param name="includes">Selects locks by name.</param>
    /// <returns>The start of the measured time, the locks, and whether both periods had room for every lock.</returns>
    public (DateTimeOffset Since, IReadOnlyList<LockContention> Locks, bool IsComplete) GetContended(Func<string, bool> includes)
    {
        Dictionary<string, Counts> sumsByName;
        DateTimeOffset since;
        bool isComplete;
        lock (_gate)
        {
            Rotate_NeedsGate();
            sumsByName = SumPeriods_NeedsGate(includes);
            since = _previousStart;
            isComplete = _previous.Count < MaxLocks && _current.Count < MaxLocks;
        }

        var locks = sumsByName
            .Where(pair => pair.Value.TotalWaitSeconds > 0 || pair.Value.Rejections > 0 || pair.Value.Cancellations > 0)
            .OrderByDescending(pair => pair.Value.TotalWaitSeconds)
            .ThenByDescending(pair => pair.Value.Rejections)
            .ThenBy(pair => pair.Key, StringComparer.Ordinal)
            .Select(pair => pair.Value.ToContention(pair.Key));
        return (since, [.. locks], isComplete);
    }

    private Dictionary<string, Counts> SumPeriods_NeedsGate(Func<string, bool> includes)
    {
        var sumsByName = new Dictionary<string, Counts>(StringComparer.Ordinal);
        foreach (var (name, counts) in _previous.Concat(_current).Where(pair => includes(pair.Key)))
        {
            if (!sumsByName.TryGetValue(name, out var sum))
            {
                sum = new Counts();
                sumsByName.Add(name, sum);
            }

            sum.Add(counts);
        }

        return sumsByName;
    }

    /// <summary>Starts a new period if the current one has elapsed. The current period becomes the previous one, unless it's too old to report.</summary>
    private void Rotate_NeedsGate()
    {
        var elapsedPeriods = (long)((time.GetUtcNow() - _currentStart) / Period);
        if (elapsedPeriods < 1)
            return;

        _previous = elapsedPeriods == 1 ? _current : [];
        _current = new(StringComparer.Ordinal);

        // Advance by whole periods, so that their length doesn't depend on when the table is accessed.
        _currentStart += elapsedPeriods * Period;
        _previousStart = _currentStart - Period;
    }

    private sealed class Counts
    {
        public int Acquisitions { get; private set; }

        public int Rejections { get; private set; }

        public int Cancellations { get; private set; }

        /// <summary>Gets the total wait of all requests, in seconds.</summary>
        public double TotalWaitSeconds { get; private set; }

        public WaitHistogram Waits { get; } = new();

        public void Add(LockEvent result, double waitSeconds)
        {
            if (result.Type != LockEventType.Refused)
                Acquisitions++;
            else if (result.Canceled)
                Cancellations++;
            else
                Rejections++;
            TotalWaitSeconds += waitSeconds;
            Waits.Add(waitSeconds);
        }

        public void Add(Counts other)
        {
            Acquisitions += other.Acquisitions;
            Rejections += other.Rejections;
            Cancellations += other.Cancellations;
            TotalWaitSeconds += other.TotalWaitSeconds;
            Waits.Add(other.Waits);
        }

        public LockContention ToContention(string name) =>
            new(name, Acquisitions, Rejections, Cancellations, P50: Waits.GetQuantile(0.5), P99: Waits.GetQuantile(0.99));
    }
}

/// <summary>Represents the wait statistics of one lock. <c>P50</c> and <c>P99</c> are percentiles of the wait time, in seconds.</summary>
internal sealed record LockContention(string Name, int Acquisitions, int Rejections, int Cancellations, double P50, double P99);
