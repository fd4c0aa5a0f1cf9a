namespace RedisLocking.FaultTests.Histories;

/// <summary>Builds a history for a test. Times are in milliseconds.</summary>
internal sealed class HistoryBuilder
{
    private readonly List<HistoryEvent> _events = [];
    private int _lastAttemptId;

    public IReadOnlyList<HistoryEvent> Events => _events;

    public static TimeSpan Ms(double milliseconds) => TimeSpan.FromMilliseconds(milliseconds);

    /// <summary>Adds a lease that is requested, held for the specified interval, and released.</summary>
    public HistoryBuilder Held(
        string process, double from, double until, long token, double? requestedAt = null, string lockName = "job", HeldAs? @as = null, string? id = null,
        ReleaseOutcome outcome = ReleaseOutcome.Ours, double? notBefore = null, double minHold = 0)
    {
        var attemptId = AddRequest(process, requestedAt ?? (from - 1), lockName, @as, minHold);
        var granted = new Granted(Ms(from), process, attemptId, id ?? $"{process}/{attemptId}", token);
        if (notBefore is { } earliest)
            granted = granted with { NotBefore = Ms(earliest) };

        return Then(granted)
            .Then(new Releasing(Ms(until), process, attemptId))
            .Then(new Released(Ms(until + 1), process, attemptId, outcome));
    }

    /// <summary>Adds an acquired lease, followed only by the specified events. Each function receives the attempt ID.</summary>
    public HistoryBuilder Granted(string process, double from, long token, params Func<int, HistoryEvent>[] then)
    {
        var attemptId = AddRequest(process, from - 1, "job", @as: null);
        Then(new Granted(Ms(from), process, attemptId, $"{process}/{attemptId}", token));
        foreach (var createEvent in then)
            Then(createEvent(attemptId));
        return this;
    }

    /// <summary>Adds a lease whose holder is notified of its loss.</summary>
    public HistoryBuilder Loses(string process, double from, double at, string lockName)
    {
        var attemptId = AddRequest(process, from - 1, lockName, @as: null);
        return Then(new Granted(Ms(from), process, attemptId, $"{process}/{attemptId}", attemptId)).Then(new Lost(Ms(at), process, attemptId));
    }

    /// <summary>Adds an acquire attempt, followed by the specified events.</summary>
    public HistoryBuilder Attempt(string process, double at, double wait, params Func<int, HistoryEvent>[] then)
    {
        var attemptId = ++_lastAttemptId;
        Then(new Requested(Ms(at), process, attemptId, "job", HeldAs.Mutex, Ms(wait)));
        foreach (var createEvent in then)
            Then(createEvent(attemptId));
        return this;
    }

    /// <summary>Adds a write that completes one millisecond after it's sent.</summary>
    public HistoryBuilder Writes(string process, double sent, long token, WriteOutcome outcome, string lockName = "job") =>
        Then(new Wrote(Ms(sent + 1), process, lockName, token, outcome, Ms(sent)));

    public HistoryBuilder Then(HistoryEvent historyEvent)
    {
        _events.Add(historyEvent);
        return this;
    }

    public Verdict Check(CampaignRules? rules = null) => HistoryChecker.Check(_events, rules);

    /// <summary>Asserts that there is exactly one violation, and returns it.</summary>
    public Violation SingleViolation(CampaignRules? rules = null) => Check(rules).Violations.ShouldHaveSingleItem();

    private int AddRequest(string process, double at, string lockName, HeldAs? @as, double minHold = 0)
    {
        var attemptId = ++_lastAttemptId;
        Then(new Requested(Ms(at), process, attemptId, lockName, @as ?? HeldAs.Mutex, Ms(1000)) { MinHold = Ms(minHold) });
        return attemptId;
    }
}
