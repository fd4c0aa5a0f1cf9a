using System.ComponentModel.DataAnnotations;
using System.Globalization;
using System.Text.Json.Serialization;
using System.Text.RegularExpressions;
using RedisLocking.Server.Problems;

namespace RedisLocking.Server.Jobs;

/// <summary>Identifies an occurrence of a job.</summary>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
internal partial record OccurrenceBody
{
    public const string ExpectedFormat = "a time in ISO 8601 with its offset, such as \"2030-01-31T03:00:00Z\"";

    // Accepts times such as "2030-01-31T03:00:00Z", "2030-01-31 03:00+01:00" and "2030-01-31T03:00:00.000+01".
    // An offset is required, because the time would otherwise depend on the time zone of the service instance.
    private static readonly string[] Formats =
    [
        .. from separator in "T "
           from seconds in (string[])[":ss.FFFFFFF", ""]
           from offset in (string[])["'Z'", "zzz", "zz"]
           select $"yyyy-MM-dd'{separator}'HH:mm{seconds}{offset}",
    ];

    /// <summary>The time when the job was due, in whole seconds and with an offset. All callers must send the same time.</summary>
    /// <example>"2030-01-31T03:00:00Z"</example>
    public required string Occurrence { get; init; }

    /// <exception cref="ProblemException">The occurrence isn't a valid time with an offset.</exception>
    public DateTimeOffset ReadOccurrence()
    {
        var normalized = Occurrence?.Trim().ToUpperInvariant() ?? "";
        var text = ExtraDecimals().Replace(normalized, replacement: "");
        return DateTimeOffset.TryParseExact(text, Formats, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var time)
            ? time
            : throw ProblemException.BadRequest($"occurrence must be {ExpectedFormat}.");
    }

    // Matches the decimals after the seventh. Go and Java write nine decimals, but .NET parses only seven.
    [GeneratedRegex(@"(?<=\.[0-9]{7})[0-9]+", RegexOptions.None, matchTimeoutMilliseconds: 1_000)]
    private static partial Regex ExtraDecimals();
}

/// <summary>The request to run an occurrence.</summary>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
internal sealed record BeginJobBody : OccurrenceBody
{
    /// <summary>The maximum number of attempts for the occurrence. Default: 3.</summary>
    [Range(1, int.MaxValue)]
    public int? MaxAttempts { get; init; }
}

/// <summary>The request to cancel an attempt.</summary>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
internal sealed record CancelJobBody
{
    /// <summary>The number of the attempt that this lease started.</summary>
    [Range(1, int.MaxValue)]
    public required int Attempt { get; init; }
}

/// <summary>The request to retry an occurrence.</summary>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
internal sealed record RetryJobBody : OccurrenceBody
{
    /// <summary>The number of attempts so far, as listed. It prevents a duplicate request from causing a second run.</summary>
    [Range(0, int.MaxValue)]
    public required int Attempts { get; init; }
}
