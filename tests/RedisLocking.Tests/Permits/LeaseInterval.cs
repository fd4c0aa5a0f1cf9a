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
    /// <param name="lines">For each lease, <c>began ID KIND TOKEN REQUESTED FROM</c>, followed by <c>ended ID UNTIL</c> or <c>lost ID</c>.</param>
    /// <param name="killedAt">The timestamp at which the process was killed, or null if it wasn't killed.</param>
    public static IReadOnlyList<LeaseInterval> Parse(IEnumerable<string> lines, long? killedAt)
    {
        var leasesById = new Dictionary<string, LeaseInterval>();
        foreach (var line in lines)
        {
            switch (line.Split(' '))
            {
                case ["began", var id, var kind, var token, var requestedAt, var from]:
                    var acquiredAt = ParseInt64(from);
                    leasesById.Add(id, new LeaseInterval(kind, ParseInt64(token), ParseInt64(requestedAt), From: acquiredAt, Until: killedAt ?? acquiredAt));
                    break;
                case ["ended", var id, var until]:
                    leasesById[id] = leasesById[id] with { Until = ParseInt64(until) };
                    break;
                case ["lost", var id]:
                    leasesById[id] = leasesById[id] with { Until = leasesById[id].From };
                    break;
                default:
                    throw new InvalidDataException($"The worker wrote an unexpected line: '{line}'.");
            }
        }

        // The kill time was read before the kill, so a final acquisition might have occurred after it.
        return [.. leasesById.Values.Select(lease => lease.Until < lease.From ? lease with { Until = lease.From } : lease)];

        static long ParseInt64(string text) => long.Parse(text, CultureInfo.InvariantCulture);
    }
}
