namespace RedisLocking.FaultTests.Histories;

/// <summary>Builds a history for a test. Times are in milliseconds.</summary>
internal sealed class Story
{
    private readonly List<HistoryEvent> _events = [];
    private int _asks;

    public IReadOnlyList<HistoryEvent> Events => _events;

    public static TimeSpan Ms(double milliseconds) => TimeSpan.FromMilliseconds(milliseconds);

    /// <summary>Adds a lease that is requested, held for the specified interval, and released.</summary>
    public Story Held(
        string process, double from, double until, long token, double? asked = null, string of = "job", HeldAs? @as = null, string? id = null,
        ReleaseOutcome outcome = ReleaseOutcome.Ours, double? notBefore = null, double minHold = 0)
    {
        var ask = Ask(process, asked ?? (from - 1), of, @as, minHold);
        var granted = new Granted(Ms(from), process, ask, id ?? $"{process}/{ask}", token);
        return Then(notBefore is { } earliest ? granted with { NotBefore = Ms(earliest) } : granted)
            .Then(new Releasing(Ms(until), process, ask))
            .Then(new Released(Ms(until + 1), process, ask, outcome));
    }

    /// <summary>Adds an acquired lease, followed only by the specified events. Each function receives the attempt ID.</summary>
    public Story Granted(string process, double from, long token, params Func<int, HistoryEvent>[] then)
    {
        var ask = Ask(process, from - 1, "job", null);
        Then(new Granted(Ms(from), process, ask, $"{process}/{ask}", token));
        foreach (var make in then)
            Then(make(ask));
        return this;
    }

    /// <summary>Adds a lease whose holder is notified of its loss.</summary>
    public Story Loses(string process, double from, double at, string of)
    {
        var ask = Ask(process, from - 1, of, null);
        return Then(new Granted(Ms(from), process, ask, $"{process}/{ask}", ask)).Then(new Lost(Ms(at), process, ask));
    }

    /// <summary>Adds an acquire attempt, followed by the specified events.</summary>
    public Story AskedFor(string process, double at, double wait, params Func<int, HistoryEvent>[] then)
    {
        var ask = ++_asks;
        Then(new Asked(Ms(at), process, ask, "job", HeldAs.Mutex, Ms(wait)));
        foreach (var make in then)
            Then(make(ask));
        return this;
    }

    /// <summary>Adds a write that completes one millisecond after it's sent.</summary>
    public Story Writes(string process, double sent, long token, WriteOutcome outcome, string of = "job") =>
        Then(new Wrote(Ms(sent + 1), process, of, token, outcome, Ms(sent)));

    public Story Then(HistoryEvent one)
    {
        _events.Add(one);
        return this;
    }

    public Verdict Check(CampaignRules? rules = null) => HistoryChecker.Check(_events, rules);

    /// <summary>Asserts that there is exactly one violation, and returns it.</summary>
    public Violation OnlyViolation(CampaignRules? rules = null) => Check(rules).Violations.ShouldHaveSingleItem();

    private int Ask(string process, double at, string of, HeldAs? @as, double minHold = 0)
    {
        var ask = ++_asks;
        Then(new Asked(Ms(at), process, ask, of, @as ?? HeldAs.Mutex, Ms(1000)) { MinHold = Ms(minHold) });
        return ask;
    }
}
