using System.Globalization;
using RedisLocking.FaultTests.Histories;

namespace RedisLocking.FaultTests.Campaigns.Workers;

/// <summary>Parses the event lines that the worker's <c>EventLog</c> writes.</summary>
internal static class EventLine
{
    /// <summary>Returns whether a line is complete. A killed process might have written only part of its last line.</summary>
    public static bool IsComplete(string line) => line.EndsWith(" .", StringComparison.Ordinal);

    /// <summary>Parses one event line.</summary>
    /// <exception cref="InvalidDataException">The line isn't a valid event.</exception>
    public static HistoryEvent Parse(string process, string line)
    {
        // A line consists of the event type, a timestamp, the event's fields, and a final period, as in "lost 81234567 3 .".
        var words = line.Split(' ')[..^1];
        var at = Clock.FromTimestamp(long.Parse(words[1], CultureInfo.InvariantCulture));
        return words switch
        {
            ["asked", _, var attemptId, var name, var kind, var wait, var minHold] =>
                new Requested(at, process, ParseInt32(attemptId), name, ParseKind(kind), ParseMilliseconds(wait)) { MinHold = ParseMilliseconds(minHold) },
            ["granted", _, var attemptId, var id, var token] => new Granted(at, process, ParseInt32(attemptId), id, ParseInt64(token)),
            ["refused", _, var attemptId] => new Rejected(at, process, ParseInt32(attemptId)),
            ["unavailable", _, var attemptId] => new Unavailable(at, process, ParseInt32(attemptId)),
            ["kept", _, var attemptId] => new StillHeld(at, process, ParseInt32(attemptId)),
            ["lost", _, var attemptId] => new Lost(at, process, ParseInt32(attemptId)),
            ["releasing", _, var attemptId] => new Releasing(at, process, ParseInt32(attemptId)),
            ["released", _, var attemptId, var outcome] => new Released(at, process, ParseInt32(attemptId), ParseReleaseOutcome(outcome)),
            ["wrote", _, var name, var token, var outcome, var sent] =>
                new Wrote(at, process, name, ParseInt64(token), ParseWriteOutcome(outcome), Clock.FromTimestamp(ParseInt64(sent))),
            ["figures", _, var threads, var timers, var heap] => new ResourceUsage(at, process, ParseInt32(threads), ParseInt32(timers), ParseInt64(heap)),
            ["closed", _, var startedAt] => new Closed(at, process, Clock.FromTimestamp(ParseInt64(startedAt))),
            ["probed", _, var prefix] => new Probed(at, process, prefix),
            ["failed", _, .. var reason] => new Failed(at, process, string.Join(' ', reason)),
            _ => throw new InvalidDataException($"{process} wrote an unknown event: {line}"),
        };
    }

    private static HeldAs ParseKind(string kind) => kind.Split(':') switch
    {
        ["mutex"] => HeldAs.Mutex,
        ["read"] => HeldAs.Reader,
        ["write"] => HeldAs.Writer,
        ["semaphore", var permits] => HeldAs.OnePermitOf(ParseInt32(permits)),
        _ => throw new InvalidDataException($"'{kind}' is not a valid lock type."),
    };

    private static ReleaseOutcome ParseReleaseOutcome(string word) => word switch
    {
        "ours" => ReleaseOutcome.Ours,
        "not-ours" => ReleaseOutcome.NotOurs,
        _ => ReleaseOutcome.Unknown,
    };

    private static WriteOutcome ParseWriteOutcome(string word) => word switch
    {
        "accepted" => WriteOutcome.Accepted,
        "refused" => WriteOutcome.Rejected,
        _ => WriteOutcome.Unknown,
    };

    private static TimeSpan ParseMilliseconds(string text) => TimeSpan.FromMilliseconds(ParseInt32(text));

    private static int ParseInt32(string text) => int.Parse(text, CultureInfo.InvariantCulture);

    private static long ParseInt64(string text) => long.Parse(text, CultureInfo.InvariantCulture);
}
