using System.Globalization;
using RedisLocking.FaultTests.Histories;

namespace RedisLocking.FaultTests.Campaigns.Workers;

/// <summary>Parses the event lines that the worker's <c>EventLog</c> writes.</summary>
internal static class EventLine
{
    /// <summary>Returns whether a line is complete. A killed process might have written only part of its last line.</summary>
    public static bool IsWhole(string line) => line.EndsWith(" .", StringComparison.Ordinal);

    /// <summary>Parses one event line.</summary>
    /// <exception cref="InvalidDataException">The line isn't a valid event.</exception>
    public static HistoryEvent Parse(string process, string line)
    {
        var words = line.Split(' ')[..^1];
        var at = Clock.At(long.Parse(words[1], CultureInfo.InvariantCulture));
        return words switch
        {
            ["asked", _, var ask, var name, var kind, var wait, var minHold] =>
                new Asked(at, process, Number(ask), name, KindOf(kind), Milliseconds(wait)) { MinHold = Milliseconds(minHold) },
            ["granted", _, var ask, var id, var token] => new Granted(at, process, Number(ask), id, Long(token)),
            ["refused", _, var ask] => new Refused(at, process, Number(ask)),
            ["unavailable", _, var ask] => new Unavailable(at, process, Number(ask)),
            ["kept", _, var ask] => new Kept(at, process, Number(ask)),
            ["lost", _, var ask] => new Lost(at, process, Number(ask)),
            ["releasing", _, var ask] => new Releasing(at, process, Number(ask)),
            ["released", _, var ask, var outcome] => new Released(at, process, Number(ask), ReleaseOf(outcome)),
            ["wrote", _, var name, var token, var outcome, var sent] => new Wrote(at, process, name, Long(token), WriteOf(outcome), Clock.At(Long(sent))),
            ["figures", _, var threads, var timers, var heap] => new Figures(at, process, Number(threads), Number(timers), Long(heap)),
            ["closed", _, var began] => new Closed(at, process, Clock.At(Long(began))),
            ["probed", _, var prefix] => new Probed(at, process, prefix),
            ["failed", _, .. var why] => new Failed(at, process, string.Join(' ', why)),
            _ => throw new InvalidDataException($"{process} wrote an unknown event: {line}"),
        };
    }

    private static HeldAs KindOf(string kind) => kind.Split(':') switch
    {
        ["mutex"] => HeldAs.Mutex,
        ["read"] => HeldAs.Reader,
        ["write"] => HeldAs.Writer,
        ["semaphore", var permits] => HeldAs.OnePermitOf(Number(permits)),
        _ => throw new InvalidDataException($"'{kind}' is not a valid lock type."),
    };

    private static ReleaseOutcome ReleaseOf(string word) => word switch
    {
        "ours" => ReleaseOutcome.Ours,
        "not-ours" => ReleaseOutcome.NotOurs,
        _ => ReleaseOutcome.Unknown,
    };

    private static WriteOutcome WriteOf(string word) => word switch
    {
        "accepted" => WriteOutcome.Accepted,
        "refused" => WriteOutcome.Refused,
        _ => WriteOutcome.Unknown,
    };

    private static TimeSpan Milliseconds(string text) => TimeSpan.FromMilliseconds(Number(text));

    private static int Number(string text) => int.Parse(text, CultureInfo.InvariantCulture);

    private static long Long(string text) => long.Parse(text, CultureInfo.InvariantCulture);
}
