using System.Globalization;

namespace RedisLocking.Tests.Permits;

/// <summary>
/// Represents a lease as its holder observed it, from just after acquisition until just before release, on a clock that all processes share.
/// </summary>
internal sealed record LeaseInterval(string Kind, long Token, long RequestedAt, long From, long Until)
{
    public bool IsWriter => Kind == "write";

    public TimeSpan Waited => TimeProvider.System.GetElapsedTime(RequestedAt, From);

    /// <summary>
    /// Parses the output of a worker process. A lease that was held when the process was killed ends at that time, and a lost lease has zero
    /// duration.
    /// </summary>
    public static IReadOnlyList<LeaseInterval> Parse(IEnumerable<string> lines, long? killedAt)
    {
        var held = new Dictionary<string, LeaseInterval>();
        foreach (var line in lines)
        {
            switch (line.Split(' '))
            {
                case ["began", var id, var kind, var token, var requestedAt, var from]:
                    held.Add(id, new LeaseInterval(kind, ParseInt64(token), ParseInt64(requestedAt), ParseInt64(from), killedAt ?? ParseInt64(from)));
                    break;
                case ["ended", var id, var until]:
                    held[id] = held[id] with { Until = ParseInt64(until) };
                    break;
                case ["lost", var id]:
                    held[id] = held[id] with { Until = held[id].From };
                    break;
                default:
                    throw new InvalidDataException($"The worker wrote an unexpected line: '{line}'.");
            }
        }

        // The kill time was read before the kill, so a final acquisition might have occurred after it.
        return [.. held.Values.Select(lease => lease.Until < lease.From ? lease with { Until = lease.From } : lease)];

        static long ParseInt64(string text) => long.Parse(text, CultureInfo.InvariantCulture);
    }
}
