namespace RedisLocking.FaultTests.Histories.Checks;

/// <summary>Checks that a semaphore never has more holders than permits, except within a fault window.</summary>
internal sealed class PermitsCheck(IReadOnlyList<FaultWindow> windows) : IHistoryCheck, IDocumentedOverlapCounter
{
    public string Name => "permits never above n";

    public int DocumentedOverlapCount { get; private set; }

    public IEnumerable<Violation> Find(History history)
    {
        DocumentedOverlapCount = 0;
        foreach (var leases in history.ByLock)
        {
            var held = new List<Lease>();
            foreach (var newest in leases.Where(lease => lease.WasHeld && !lease.As.IsExclusive))
            {
                held.RemoveAll(before => before.Until <= newest.From);
                held.Add(newest);

                // Callers can temporarily disagree about the permit count. Use the largest count among the current holders.
                var excessHolders = held.Count - held.Max(lease => lease.As.MaxHolders);
                if (excessHolders <= 0)
                    continue;

                // The permit count is exceeded until that many leases are no longer held.
                var end = held.Select(lease => lease.Until).Order().ElementAt(excessHolders - 1);
                if (windows.Cover(newest.From, end))
                {
                    DocumentedOverlapCount++;
                    continue;
                }

                var message = $"{held.Count} held {newest.Lock} concurrently, each as {newest.As}";
                yield return Violation.Create(this, history, message, held.SelectMany(lease => lease.Events));
            }
        }
    }
}
