namespace RedisLocking.FaultTests.Histories.Checks;

/// <summary>Checks that no process crashes, hangs, or receives an undocumented exception.</summary>
internal sealed class NoFailureCheck : IHistoryCheck
{
    public string Name => "no process fails";

    public IEnumerable<Violation> Find(History history) =>
        history.Events.OfType<Failed>()
            .Select(failed => Violation.Of(this, history, $"{failed.Process} failed: {failed.Why}", [.. OldestOpenAsk(history, failed), failed]));

    // Returns the oldest incomplete attempt of the process, which is the likely cause of a hang.
    private static IReadOnlyList<HistoryEvent> OldestOpenAsk(History history, Failed failed) =>
        history.Asks
            .Where(story => story[0].Process == failed.Process && !story.Any(one => one is Refused or Unavailable or Released))
            .MinBy(story => story[0].At) ?? [];
}
