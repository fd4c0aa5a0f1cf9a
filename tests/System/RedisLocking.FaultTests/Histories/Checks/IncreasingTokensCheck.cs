namespace RedisLocking.FaultTests.Histories.Checks;

/// <summary>
/// Checks that the fencing tokens of a lock increase in acquisition order. The order is known if one lease was requested after the other was
/// received. For conflicting leases, it's also known if one was held after the other outside a fault window.
/// </summary>
internal sealed class IncreasingTokensCheck(IReadOnlyList<FaultWindow> windows) : IHistoryCheck
{
    public string Name => "tokens increase in acquisition order";

    public IEnumerable<Violation> Find(History history)
    {
        foreach (var leases in history.ByLock)
        {
            foreach (var (earlier, later) in FindByRequestOrder(leases).Concat(FindByHoldOrder(leases)).Distinct())
            {
                var message = $"{later.Lock} was granted with token {later.Token} after it had been granted with {earlier.Token}";
                yield return Violation.Create(this, history, message, earlier.Request, earlier.Granted, later.Request, later.Granted);
            }
        }
    }

    // It's sufficient to compare each lease with the greatest fencing token that had been received before it was requested.
    private static IEnumerable<(Lease Earlier, Lease Later)> FindByRequestOrder(IEnumerable<Lease> leases)
    {
        var arriving = new Queue<Lease>(leases);
        Lease? greatest = null;
        foreach (var later in leases.OrderBy(lease => lease.EarliestGrantTime))
        {
            while (arriving.TryPeek(out var arrived) && arrived.From < later.EarliestGrantTime)
            {
                arriving.Dequeue();
                greatest = MaxByToken(greatest, arrived);
            }

            if (greatest?.Token > later.Token)
                yield return (greatest, later);
        }
    }

    private IEnumerable<(Lease Earlier, Lease Later)> FindByHoldOrder(IEnumerable<Lease> leases)
    {
        Lease? greatest = null;
        Lease? greatestExclusive = null;
        foreach (var later in leases.Where(lease => lease.WasHeld))
        {
            // An exclusive lease conflicts with every previous lease, and a shared lease only with the exclusive ones.
            var earlier = later.As.IsExclusive ? greatest : greatestExclusive;
            if (earlier?.Token > later.Token && earlier.Until <= later.From && !windows.Overlap(earlier.From, later.From))
                yield return (earlier, later);
            greatest = MaxByToken(greatest, later);
            if (later.As.IsExclusive)
                greatestExclusive = MaxByToken(greatestExclusive, later);
        }
    }

    private static Lease MaxByToken(Lease? current, Lease other) => current?.Token > other.Token ? current : other;
}
