namespace RedisLocking.FaultTests.Histories.Checks;

/// <summary>Checks that no process crashes, hangs, or receives an undocumented exception.</summary>
internal sealed class NoFailureCheck : IHistoryCheck
{
    public string Name => "no process fails";

    public IEnumerable<Violation> Find(History history) =>
        from failed in history.Events.OfType<Failed>()
        select Violation.Create(this, history, $"{failed.Process} failed: {failed.Reason}", [.. FindOldestPendingAttempt(history, failed), failed]);

    // Returns the oldest incomplete attempt of the process, which is the likely cause of a hang.
    private static IReadOnlyList<HistoryEvent> FindOldestPendingAttempt(History history, Failed failed) =>
        history.Attempts
            .Where(attempt => attempt[0].Process == failed.Process && !attempt.Any(historyEvent => historyEvent is Rejected or Unavailable or Released))
            .MinBy(attempt => attempt[0].At) ?? [];
}
