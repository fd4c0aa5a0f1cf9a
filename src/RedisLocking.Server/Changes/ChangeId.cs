using System.Globalization;
using RedisLocking.Optimistic;
using RedisLocking.Server.Problems;

namespace RedisLocking.Server.Changes;

/// <summary>Formats and parses the position of a change: <c>revision-number</c>, or only <c>revision</c> for the end of a revision.</summary>
internal static class ChangeId
{
    public static string Format(ChangePosition position) => position.Number == int.MaxValue
        ? string.Create(CultureInfo.InvariantCulture, $"{position.Revision}")
        : string.Create(CultureInfo.InvariantCulture, $"{position.Revision}-{position.Number}");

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
