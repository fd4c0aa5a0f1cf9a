using RedisLocking.Outage.Tests.Deployments;

namespace RedisLocking.Outage.Tests.Combinations;

internal enum Topology
{
    SingleAddress,
    Sentinel,
    ClusterWithAllNodesListed,
    ClusterWithPrimariesListed,
    Quorum,
}

internal enum ClientSetup
{
    ConnectionString,

    /// <summary>
    /// A connection string whose client checks the roles every second and has a long timeout. It finds a new primary before the library replaces that
    /// client, and stays connected to the previous one.
    /// </summary>
    FrequentChecks,

    /// <summary>An application-managed client that is tuned to detect failures quickly.</summary>
    ApplicationClient,
}

/// <summary>Describes the circumstances of one outage.</summary>
/// <param name="Topology">The servers.</param>
/// <param name="Client">How the application connects to them.</param>
/// <param name="Fault">The fault.</param>
/// <param name="FaultSeconds">The duration of the fault.</param>
/// <param name="ResponseBytes">The size of each idempotent response that is stored during the fault.</param>
/// <param name="CallerCount">The number of callers that arrive within <see cref="MaxFaultSeconds"/>. Each releases one lock and waits for another.</param>
/// <param name="RoundTripMilliseconds">The latency of the network.</param>
internal sealed record Combination(
    Topology Topology, ClientSetup Client, ServerFault Fault, int FaultSeconds, int ResponseBytes, int CallerCount, int RoundTripMilliseconds)
{
    /// <summary>The duration of the longest fault. The guarantee covers 10 seconds, which must include the startup of a server.</summary>
    public const int MaxFaultSeconds = 9;

    private static readonly int[] FaultDurations = [3, MaxFaultSeconds];
    private static readonly int[] ResponseSizes = [200, 20_000, 200_000];
    private static readonly int[] CallerCounts = [1, 100, 2000];
    private static readonly int[] RoundTrips = [0, 20, 200];

    /// <summary>Gets every combination that the guarantee covers.</summary>
    public static IEnumerable<Combination> All =>
        from topology in Enum.GetValues<Topology>()
        from client in Enum.GetValues<ClientSetup>()
        from fault in Enum.GetValues<ServerFault>()
        from faultSeconds in FaultDurations
        from responseBytes in ResponseSizes
        from callerCount in CallerCounts
        from roundTrip in RoundTrips
        let combination = new Combination(topology, client, fault, faultSeconds, responseBytes, callerCount, roundTrip)
        where combination.IsValid
        select combination;

    private bool IsValid => this switch
    {
        // A quorum creates its clients, has no replicas, and stores no responses.
        { Topology: Topology.Quorum, Client: ClientSetup.ApplicationClient } => false,
        { Topology: Topology.Quorum, Fault: ServerFault.PlannedFailover } => false,
        { Topology: Topology.Quorum } => ResponseBytes == ResponseSizes[0],
        _ => true,
    };

    private string[] Values =>
        [$"{Topology}", $"{Client}", $"{Fault}", $"{FaultSeconds} s", $"{ResponseBytes} bytes", $"{CallerCount} callers", $"{RoundTripMilliseconds} ms"];

    /// <summary>Selects combinations until every valid pair of values occurs in one of them. Each seed results in a different selection.</summary>
    public static List<Combination> CoverAllPairs(int seed)
    {
        var candidates = All.ToArray();
        new Random(seed).Shuffle(candidates);
        var missingPairs = candidates.SelectMany(candidate => candidate.GetPairs()).ToHashSet();
        List<Combination> selected = [];
        while (missingPairs.Count > 0)
        {
            var best = candidates.MaxBy(candidate => candidate.GetPairs().Count(missingPairs.Contains))!;
            selected.Add(best);
            missingPairs.ExceptWith(best.GetPairs());
        }

        return selected;
    }

    public override string ToString() => string.Join(", ", Values);

    private IEnumerable<(string, string)> GetPairs()
    {
        var values = Values;
        return values.SelectMany((first, index) => values.Skip(index + 1).Select(second => (first, second)));
    }
}
