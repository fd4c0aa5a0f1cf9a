namespace RedisLocking.FaultTests.Histories.Checks;

/// <summary>A counter of tokens stays close to the clock of its server. Otherwise tokens would fall when the server loses its data.</summary>
internal sealed class TokensFollowClockCheck(TimeSpan mostLead) : IHistoryCheck
{
    public string Name => "tokens follow the clock";

    public IEnumerable<Violation> Find(History history) =>
        from read in history.Events.OfType<CounterRead>()
        where read.Lead > mostLead
        select Violation.Of(this, history, $"{read.Key} was {read.Lead.TotalMilliseconds:0} ms ahead of the clock of {read.Process}", read);
}
