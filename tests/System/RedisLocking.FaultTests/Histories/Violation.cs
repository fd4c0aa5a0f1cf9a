namespace RedisLocking.FaultTests.Histories;

/// <summary>Represents a violated invariant and the events that demonstrate it.</summary>
/// <param name="Check">The name of the check.</param>
/// <param name="Message">A description of what happened.</param>
/// <param name="Excerpt">The relevant events and any concurrent faults, in chronological order.</param>
internal sealed record Violation(string Check, string Message, IReadOnlyList<HistoryEvent> Excerpt)
{
    public static Violation Create(IHistoryCheck check, History history, string message, params IEnumerable<HistoryEvent> events)
    {
        List<HistoryEvent> shown = [.. events];
        if (shown.Count > 0)
        {
            var first = shown.Min(historyEvent => historyEvent.At);
            var last = shown.Max(historyEvent => historyEvent.At);
            shown.AddRange(history.Events.OfType<Fault>().Where(fault => fault.At <= last && fault.Until >= first));
        }

        return new Violation(check.Name, message, [.. shown.Distinct().OrderBy(historyEvent => historyEvent.At)]);
    }

    public override string ToString() => string.Join(Environment.NewLine, [$"{Check}: {Message}", .. Excerpt.Select(historyEvent => $"  {historyEvent}")]);
}
