namespace RedisLocking.FaultTests.Histories.Checks;

/// <summary>
/// Checks that each fencing token counter stays close to its server's clock. Otherwise, tokens would decrease when the server loses its data.
/// </summary>
internal sealed class TokensFollowClockCheck(TimeSpan maxLead) : IHistoryCheck
{
    public string Name => "tokens follow the clock";

    public IEnumerable<Violation> Find(History history) =>
        from read in history.Events.OfType<CounterRead>()
        where read.Lead > maxLead
        select Violation.Create(this, history, $"{read.Key} was {read.Lead.TotalMilliseconds:0} ms ahead of the clock of {read.Process}", read);
}
