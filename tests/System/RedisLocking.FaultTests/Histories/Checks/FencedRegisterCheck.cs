namespace RedisLocking.FaultTests.Histories.Checks;

/// <summary>
/// Checks that a fenced register rejects a write that was sent after a greater fencing token was accepted. Writes with an unknown outcome are
/// ignored.
/// </summary>
internal sealed class FencedRegisterCheck : IHistoryCheck
{
    public string Name => "the fenced register never goes back";

    public IEnumerable<Violation> Find(History history)
    {
        foreach (var writes in history.Events.OfType<Wrote>().Where(write => write.Outcome is WriteOutcome.Accepted).GroupBy(write => write.Lock))
        {
            // Visit the writes in the order they were sent, and track the greatest token among the writes that had completed by then.
            var completed = new Queue<Wrote>(writes);
            Wrote? greatest = null;
            foreach (var write in writes.OrderBy(write => write.Sent))
            {
                while (completed.TryPeek(out var previous) && previous.At < write.Sent)
                {
                    completed.Dequeue();
                    if (greatest is null || previous.Token > greatest.Token)
                        greatest = previous;
                }

                if (greatest?.Token > write.Token)
                    yield return Violation.Create(this, history, $"{write.Lock} accepted token {write.Token} after {greatest.Token}", greatest, write);
            }
        }
    }
}
