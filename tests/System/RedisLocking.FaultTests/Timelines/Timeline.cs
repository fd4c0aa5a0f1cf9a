using System.Xml.Linq;
using RedisLocking.FaultTests.Histories;

namespace RedisLocking.FaultTests.Timelines;

/// <summary>
/// Draws an SVG timeline of waits and held leases, with one lane per process and lock, and faults in the background. As in the checker, a lease
/// covers only the interval in which it's known to be held.
/// </summary>
internal static class Timeline
{
    /// <summary>The maximum number of lanes. Later lanes are omitted, because a timeline shows an excerpt or an overview.</summary>
    public const int MaxLanes = 60;

    /// <summary>The maximum number of marks. Later marks are omitted.</summary>
    public const int MaxMarks = 4_000;

    public static string Draw(string title, IEnumerable<HistoryEvent> events)
    {
        var history = new History(events);
        var marks = Mark.FromHistory(history);
        var lanes = marks.Select(mark => mark.Lane).Distinct().Take(MaxLanes).ToList();
        var drawn = marks.Where(mark => lanes.Contains(mark.Lane)).Take(MaxMarks).ToList();
        var picture = new Picture(history, lanes);
        return picture.Draw(title, drawn, omitted: marks.Count - drawn.Count).ToString(SaveOptions.None);
    }
}
