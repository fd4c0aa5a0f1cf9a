namespace RedisLocking.FaultTests.Histories.Checks;

/// <summary>No process crashes, hangs or gets an undocumented exception.</summary>
internal sealed class NoFailureCheck : IHistoryCheck
{
    public string Name => "no process fails";

    public IEnumerable<Violation> Find(History history) =>
        history.Events.OfType<Failed>().Select(failed => Violation.Of(this, history, $"{failed.Process} failed: {failed.Why}", failed));
}
