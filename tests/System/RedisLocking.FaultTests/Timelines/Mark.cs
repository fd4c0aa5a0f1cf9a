using RedisLocking.FaultTests.Histories;

namespace RedisLocking.FaultTests.Timelines;

/// <summary>Represents a row of the timeline for one process and lock.</summary>
internal sealed record Lane(string Process, string Lock);

/// <summary>Represents a rectangle that shows a wait or a held lease.</summary>
/// <param name="Lane">The row that contains the mark.</param>
/// <param name="Look">The style, which determines the color and legend text.</param>
/// <param name="From">The start time.</param>
/// <param name="Until">The end time.</param>
/// <param name="Events">The events to show in the tooltip.</param>
internal sealed record Mark(Lane Lane, Look Look, TimeSpan From, TimeSpan Until, IReadOnlyList<HistoryEvent> Events)
{
    /// <summary>Returns the marks for a history, ordered by start time.</summary>
    public static IReadOnlyList<Mark> AllOf(History history)
    {
        var leases = history.Leases.ToDictionary(lease => lease.Asked);
        return [.. history.Asks.SelectMany(story => Of(story, leases.GetValueOrDefault((Asked)story[0]), history)).OrderBy(mark => mark.From)];
    }

    private static IEnumerable<Mark> Of(IReadOnlyList<HistoryEvent> story, Lease? lease, History history)
    {
        var asked = (Asked)story[0];
        var lane = new Lane(asked.Process, asked.Lock);
        var answer = story.FirstOrDefault(one => one is Granted or Refused or Unavailable);
        var ended = history.EndOf(asked.Process);
        var end = answer?.At ?? (ended < history.End ? ended : history.End);
        yield return new Mark(lane, answer is Granted ? Look.Wait : Look.WaitInVain, asked.At, end, story);
        if (lease is not null)
            yield return new Mark(lane, lease.As.IsAlone ? Look.HeldAlone : Look.HeldWithOthers, lease.From, lease.Until, story);
    }
}
