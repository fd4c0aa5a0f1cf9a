namespace RedisLocking.FaultTests.Histories;

/// <summary>Represents an interval in which a documented fault allows overlapping holders with distinct fencing tokens.</summary>
/// <param name="From">The start of the fault.</param>
/// <param name="Until">The time at which the fault no longer has any effect.</param>
/// <param name="Reason">The documented exception that allows the overlap.</param>
internal sealed record FaultWindow(TimeSpan From, TimeSpan Until, string Reason);

internal static class FaultWindowExtensions
{
    /// <summary>Returns whether the windows together cover the whole interval.</summary>
    public static bool Cover(this IReadOnlyList<FaultWindow> windows, TimeSpan from, TimeSpan until)
    {
        foreach (var window in windows.OrderBy(candidate => candidate.From))
        {
            if (window.From <= from && window.Until > from)
                from = window.Until;
        }

        return from >= until;
    }

    /// <summary>Returns whether any window overlaps the interval.</summary>
    public static bool Overlap(this IReadOnlyList<FaultWindow> windows, TimeSpan from, TimeSpan until)
    {
        foreach (var window in windows)
        {
            if (window.From <= until && window.Until >= from)
                return true;
        }

        return false;
    }
}
