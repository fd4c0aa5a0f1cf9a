using System.Text.Json.Serialization;
using RedisLocking.Core.Text;
using RedisLocking.Optimistic;
using RedisLocking.Server.Problems;

namespace RedisLocking.Server.Changes;

/// <summary>The minimum history to retain. Without limits, only a compaction removes history.</summary>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
internal sealed record HistoryBody
{
    /// <summary>How long previous versions are retained: a number and a unit, from 1s to 24000h.</summary>
    public string? MaxAge { get; init; }

    /// <summary>How long the versions of a deleted or expired value are retained: a number and a unit, from 1min to 24000h.</summary>
    public string? MaxAgeOfDeleted { get; init; }

    /// <summary>The number of previous versions to retain for each value, from 1 to 1,000,000.</summary>
    public int? MaxVersions { get; init; }

    /// <exception cref="ProblemException">A limit is out of range.</exception>
    public HistoryLimits ToLimits()
    {
        try
        {
            return new HistoryLimits
            {
                MaxAge = ParseAge(MaxAge, "maxAge"),
                MaxAgeOfDeleted = ParseAge(MaxAgeOfDeleted, "maxAgeOfDeleted"),
                MaxVersions = MaxVersions,
            };
        }
        catch (ArgumentOutOfRangeException)
        {
            throw ProblemException.BadRequest("maxAge must be from 1s to 24000h, maxAgeOfDeleted from 1min to 24000h, and maxVersions from 1 to 1000000.");
        }
    }

    private static TimeSpan? ParseAge(string? text, string name)
    {
        if (text is null)
            return null;
        return TypedDuration.TryParse(text, out var age) ? age : throw ProblemException.BadRequest($"{name} must be {TypedDuration.FormatDescription}.");
    }
}
