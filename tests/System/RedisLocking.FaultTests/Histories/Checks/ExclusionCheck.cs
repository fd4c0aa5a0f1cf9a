namespace RedisLocking.FaultTests.Histories.Checks;

/// <summary>
/// Checks that conflicting leases don't overlap. An overlap is allowed only within a fault window, and only if the later acquisition has the greater
/// fencing token.
/// </summary>
internal sealed class ExclusionCheck(IReadOnlyList<FaultWindow> windows) : IHistoryCheck, IDocumentedOverlapCounter
{
    public string Name => "one holder at a time";

    public int DocumentedOverlapCount { get; private set; }

    public IEnumerable<Violation> Find(History history)
    {
        DocumentedOverlapCount = 0;
        foreach (var leases in history.ByLock)
        {
            var held = new List<Lease>();
            foreach (var later in leases.Where(lease => lease.WasHeld))
            {
                held.RemoveAll(before => before.Until <= later.From);
                foreach (var earlier in held.Where(later.Excludes))
                {
                    if (DescribeViolation(earlier, later) is { } message)
                        yield return Violation.Create(this, history, message, [.. earlier.Events, .. later.Events]);
                    else
                        DocumentedOverlapCount++;
                }

                held.Add(later);
            }
        }
    }

    private string? DescribeViolation(Lease earlier, Lease later)
    {
        var both = $"{earlier.Request.Process} and {later.Request.Process} held {later.Lock} concurrently";
        if (earlier.Token == later.Token)
            return $"{both}, with one token for both";

        // A lease that was received later might have been granted first, but not if it was requested after the other lease was received.
        if (earlier.Token > later.Token && earlier.From <= later.EarliestGrantTime)
            return $"{both}, and the later grant has the smaller token";

        var end = earlier.Until < later.Until ? earlier.Until : later.Until;
        return windows.Cover(later.From, end) ? null : $"{both}, and no fault explains it";
    }
}
