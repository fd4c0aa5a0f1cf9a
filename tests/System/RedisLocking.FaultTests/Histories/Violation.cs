namespace RedisLocking.FaultTests.Histories;

/// <summary>Represents a violated invariant and the events that demonstrate it.</summary>
/// <param name="Check">The name of the check.</param>
/// <param name="Sentence">A description of what happened.</param>
/// <param name="Excerpt">The relevant events and any concurrent faults, in chronological order.</param>
internal sealed record Violation(string Check, string Sentence, IReadOnlyList<HistoryEvent> Excerpt)
{
    public static Violation Of(IHistoryCheck check, History history, string sentence, params IEnumerable<HistoryEvent> events)
    {
        List<HistoryEvent> shown = [.. events];
        if (shown.Count > 0)
        {
            var first = shown.Min(one => one.At);
            var last = shown.Max(one => one.At);
            shown.AddRange(history.Events.OfType<Fault>().Where(fault => fault.At <= last && fault.Until >= first));
        }

        return new Violation(check.Name, sentence, [.. shown.Distinct().OrderBy(one => one.At)]);
    }

    public override string ToString() => string.Join(Environment.NewLine, [$"{Check}: {Sentence}", .. Excerpt.Select(one => $"  {one}")]);
}
