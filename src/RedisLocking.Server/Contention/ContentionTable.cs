using RedisLocking.Server.Events;

namespace RedisLocking.Server.Contention;

/// <summary>
/// Records the conflicts and wait times of each lock, across all service instances. A <em>conflict</em> is a request that was rejected or had to wait because
/// another caller held the lock. The statistics cover the current five-minute period and the previous one, which are the last five to ten minutes unless this
/// instance started more recently.
/// </summary>
internal sealed class ContentionTable(TimeProvider time) : ILockMessageObserver
{
    /// <summary>The maximum number of contended locks in one period. Other locks have a separate limit of the same size, so they never displace one.</summary>
    public const int MaxLocks = 10_000;

    private static readonly TimeSpan Period = TimeSpan.FromMinutes(5);

    private readonly Lock _gate = new();
    private PeriodCounts _previous = new();
    private PeriodCounts _current = new();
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
            _current.Add(lockEvent, waitSeconds);
        }
    }

    /// <summary>Returns the locks that had conflicts, ordered by their number of conflicts and then by their total wait.</summary>
    /// <param name="includes">Selects locks by name.</param>
    /// <param name="hasWaiters">Selects the locks to return even without a conflict, because their waits haven't completed yet.</param>
    /// <returns>The start of the measured time, the locks, and whether both periods had room for every contended lock.</returns>
    public (DateTimeOffset Since, IReadOnlyList<LockContention> Locks, bool IsComplete) GetContended(
        Func<string, bool> includes, Func<string, bool>? hasWaiters = null)
    {
        Dictionary<string, Counts> sumsByName;
        DateTimeOffset since;
        bool isComplete;
        lock (_gate)
        {
            Rotate_NeedsGate();
            sumsByName = SumPeriods_NeedsGate(includes);
            since = _previousStart;
            isComplete = _previous.HasRoomForContendedLock && _current.HasRoomForContendedLock;
        }

        var locks = sumsByName
            .Where(pair => pair.Value.Conflicts > 0 || hasWaiters?.Invoke(pair.Key) == true)
            .OrderByDescending(pair => pair.Value.Conflicts)
            .ThenByDescending(pair => pair.Value.TotalWaitSeconds)
            .ThenBy(pair => pair.Key, StringComparer.Ordinal)
            .Select(pair => pair.Value.ToContention(pair.Key));
        return (since, [.. locks], isComplete);
    }

    private static bool IsConflict(LockEvent result) => result.Waited > 0 || result is { Type: LockEventType.Refused, Canceled: false };

    private Dictionary<string, Counts> SumPeriods_NeedsGate(Func<string, bool> includes)
    {
        var sumsByName = new Dictionary<string, Counts>(StringComparer.Ordinal);
        foreach (var (name, counts) in _previous.CountsByName.Concat(_current.CountsByName).Where(pair => includes(pair.Key)))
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

        _previous = elapsedPeriods == 1 ? _current : new();
        _current = new();

        // Advance by whole periods, so that their length doesn't depend on when the table is accessed.
        _currentStart += elapsedPeriods * Period;
        _previousStart = _currentStart - Period;
    }

    private sealed class PeriodCounts
    {
        private int _contendedCount;

        public Dictionary<string, Counts> CountsByName { get; } = new(StringComparer.Ordinal);

        public bool HasRoomForContendedLock => _contendedCount < MaxLocks;

        public void Add(LockEvent result, double waitSeconds)
        {
            var isConflict = IsConflict(result);
            if (!CountsByName.TryGetValue(result.Name, out var counts))
            {
                var hasRoom = isConflict ? HasRoomForContendedLock : CountsByName.Count < MaxLocks;
                if (!hasRoom)
                    return;
                counts = new Counts();
                CountsByName.Add(result.Name, counts);
            }

            if (isConflict && counts.Conflicts == 0)
                _contendedCount++;
            counts.Add(result, waitSeconds);
        }
    }

    private sealed class Counts
    {
        public int Conflicts { get; private set; }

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
            if (IsConflict(result))
                Conflicts++;
            TotalWaitSeconds += waitSeconds;
            Waits.Add(waitSeconds);
        }

        public void Add(Counts other)
        {
            Conflicts += other.Conflicts;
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
