using System.Globalization;
using RedisLocking.Optimistic;
using RedisLocking.Server.Problems;

namespace RedisLocking.Server.Changes;

/// <summary>Formats and parses the position of a change: <c>revision-number</c>, or only <c>revision</c> for the end of a revision.</summary>
internal static class ChangeId
{
    public static string Of(ChangePosition position) => position.Number == int.MaxValue
        ? string.Create(CultureInfo.InvariantCulture, $"{position.Revision}")
        : string.Create(CultureInfo.InvariantCulture, $"{position.Revision}-{position.Number}");

    /// <exception cref="ProblemException">The text isn't a valid position.</exception>
    public static ChangePosition Read(string text, string what)
    {
        var parts = text.Split('-', 2);
        if (Number(parts[0], StoreLimits.MaxNumber) is { } revision)
        {
            if (parts.Length == 1)
                return ChangePosition.EndOf(revision);
            if (Number(parts[1], int.MaxValue) is { } number)
                return new ChangePosition(revision, (int)number);
        }

        throw ProblemException.BadRequest($"{what} must be a change ID or a revision.");
    }

    private static long? Number(string text, long most) =>
        long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) && number <= most ? number : null;
}
