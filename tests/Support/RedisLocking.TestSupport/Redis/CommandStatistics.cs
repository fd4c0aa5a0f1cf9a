using System.Globalization;
using System.Text.RegularExpressions;

namespace RedisLocking.TestSupport;

/// <summary>Parses the reply to <c>INFO commandstats</c>.</summary>
public static partial class CommandStatistics
{
    /// <summary>Returns the number of native compare-and-delete commands that the server has run.</summary>
    public static long CountNativeDeletes(string statistics) =>
        NativeDeleteRegex().Matches(statistics).Sum(row => long.Parse(row.Groups["calls"].Value, CultureInfo.InvariantCulture));

    [GeneratedRegex("cmdstat_(?:delex|delifeq):calls=(?<calls>[0-9]+)")]
    private static partial Regex NativeDeleteRegex();
}
