namespace RedisLocking.FaultTests.Histories.Checks;

/// <summary>
/// Checks that each fencing token counter stays close to its server's clock. Otherwise, tokens would decrease when the server loses its data.
/// </summary>
internal sealed class TokensFollowClockCheck(TimeSpan maxLead) : IHistoryCheck
{
    public string Name => "tokens follow the clock";

    public IEnumerable<Violation> Find(History history) =>
        from reading in history.Events.OfType<CounterRead>()
        where reading.Lead > maxLead
        select Violation.Create(this, history, $"{reading.Key} was {reading.Lead.TotalMilliseconds:0} ms ahead of the clock of {reading.Process}", reading);
}
