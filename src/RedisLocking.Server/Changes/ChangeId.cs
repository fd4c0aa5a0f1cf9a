using System.Globalization;
using RedisLocking.Optimistic;
using RedisLocking.Server.Problems;

namespace RedisLocking.Server.Changes;

/// <summary>
/// Formats and parses a position in the change history. For example, <c>42-3</c> is change number 3 of revision 42, and <c>42</c> is the position after
/// all changes of that revision.
/// </summary>
internal static class ChangeId
{
    public static string Format(ChangePosition position)
    {
        var isEndOfRevision = position.Number == int.MaxValue;
        return isEndOfRevision
            ? string.Create(CultureInfo.InvariantCulture, $"{position.Revision}")
            : string.Create(CultureInfo.InvariantCulture, $"{position.Revision}-{position.Number}");
    }

    /// <exception cref="ProblemException">The text isn't a valid position.</exception>
    public static ChangePosition Parse(string text, string parameterName)
    {
        var parts = text.Split('-', 2);
        if (ParseNumber(parts[0], StoreLimits.MaxNumber) is { } revision)
        {
            if (parts.Length == 1)
                return ChangePosition.EndOf(revision);
            if (ParseNumber(parts[1], int.MaxValue) is { } number)
                return new ChangePosition(revision, (int)number);
        }

        throw ProblemException.BadRequest($"{parameterName} must be a change ID or a revision.");
    }

    private static long? ParseNumber(string text, long max) =>
        long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) && number <= max ? number : null;
}
