using RedisLocking.FaultTests.Histories;

namespace RedisLocking.FaultTests.Timelines;

/// <summary>Represents a row of the timeline for one process and lock.</summary>
internal sealed record Lane(string Process, string Lock);

/// <summary>Represents a rectangle that shows a wait or a held lease.</summary>
/// <param name="Lane">The row that contains the mark.</param>
/// <param name="Style">The style, which determines the color and legend text.</param>
/// <param name="From">The start time.</param>
/// <param name="Until">The end time.</param>
/// <param name="Events">The events to show in the tooltip.</param>
internal sealed record Mark(Lane Lane, MarkStyle Style, TimeSpan From, TimeSpan Until, IReadOnlyList<HistoryEvent> Events)
{
    /// <summary>Returns the marks for a history, ordered by start time.</summary>
    public static IReadOnlyList<Mark> FromHistory(History history)
    {
        var leases = history.Leases.ToDictionary(lease => lease.Request);
        var marks = history.Attempts.SelectMany(attempt => FromAttempt(attempt, leases.GetValueOrDefault((Requested)attempt[0]), history));
        return [.. marks.OrderBy(mark => mark.From)];
    }

    private static IEnumerable<Mark> FromAttempt(IReadOnlyList<HistoryEvent> attempt, Lease? lease, History history)
    {
        var request = (Requested)attempt[0];
        var lane = new Lane(request.Process, request.Lock);
        var result = attempt.FirstOrDefault(historyEvent => historyEvent is Granted or Rejected or Unavailable);
        var exitTime = history.GetExitTime(request.Process);
        var observedUntil = exitTime < history.End ? exitTime : history.End;
        var end = result?.At ?? observedUntil;
        yield return new Mark(lane, result is Granted ? MarkStyle.Wait : MarkStyle.FailedWait, request.At, end, attempt);
        if (lease is not null)
            yield return new Mark(lane, lease.As.IsExclusive ? MarkStyle.HeldExclusively : MarkStyle.HeldShared, lease.From, lease.Until, attempt);
    }
}
