using RedisLocking.Cli.Output;
using RedisLocking.Configuration;
using RedisLocking.Scripting;

namespace RedisLocking.Cli.Doctor;

/// <summary>
/// Represents one run of <c>redislock doctor</c>. It inspects the Redis servers, tests the library's features under temporary key prefixes (the sandbox),
/// and always cleans up the sandbox afterward.
/// </summary>
internal sealed class Examination : IAsyncDisposable
{
    private readonly Sandbox _sandbox;
    private readonly DoctorClient _client;
    private readonly SandboxCleaner _cleaner;

    /// <summary>Initializes a run without connecting.</summary>
    /// <exception cref="ArgumentException">An option is invalid.</exception>
    /// <exception cref="CommandException">A prefix is invalid.</exception>
    public Examination(RedisLockOptions options, string storePrefix, TimeProvider clock)
    {
        _sandbox = new Sandbox(RedisLockOptionsRules.ValidateAndClone(options, _ => null), storePrefix, clock);
        _client = new DoctorClient(options, _sandbox.Keys, clock);
        _cleaner = new SandboxCleaner(_client, _sandbox);
    }

    /// <summary>Gets the result of the cleanup, or null if the run stopped before it wrote anything.</summary>
    public Verdict? CleanupResult { get; private set; }

    /// <summary>Runs all checks.</summary>
    /// <exception cref="CommandException">No primary responds, or it has stopped responding.</exception>
    public async Task<Diagnosis> RunAsync(CancellationToken cancellationToken)
    {
        try
        {
            var topology = await Topology.DiscoverAsync(_client).WaitAsync(cancellationToken);
            var checks = await CheckServersAsync(topology, cancellationToken);
            try
            {
                var permissionsVerdict = await new PermissionCheck(_client, _sandbox, topology).CheckAsync(cancellationToken);
                checks.Add(permissionsVerdict.ToCheck("rights"));

                var featureChecks = await new FeatureTester(_sandbox, _client, topology.Primaries, cancellationToken).TestAllAsync();
                checks.AddRange(featureChecks);
            }
            finally
            {
                CleanupResult = await _cleaner.RunAsync();
            }

            checks.Add(CleanupResult!.ToCheck("cleanup"));
            return new Diagnosis(topology.Setup, [.. topology.Nodes.Select(CreateView)], checks, _cleaner.RemainingKeys);
        }
        catch (StoreFailure failure)
        {
            var advice = ConnectionRules.AreMissing(failure.Message) ? $" {ConnectionRules.GetAdvice(_client)}" : "";
            throw CommandException.Unavailable($"Redis could not be examined: {failure.Message}.{advice}");
        }
    }

    public ValueTask DisposeAsync() => _client.DisposeAsync();

    /// <summary>Runs the checks that only read from the servers, and therefore need no cleanup.</summary>
    private async Task<List<Check>> CheckServersAsync(Topology topology, CancellationToken cancellationToken)
    {
        var serversVerdict = TopologyCheck.Check(topology);
        var sentinelsVerdict = await SentinelCheck.CheckAsync(_client, topology).WaitAsync(cancellationToken);
        var isCluster = topology.Setup == Topology.Cluster;
        return
        [
            serversVerdict.ToCheck("servers"),
            sentinelsVerdict.ToCheck("sentinels"),
            CheckEach(topology.Responding, EvictionPolicyCheck.Check).ToCheck("eviction"),
            CheckEach(topology.Responding, MemoryCheck.Check).ToCheck("memory"),
            CheckEach(topology.Responding, PersistenceCheck.Check).ToCheck("persistence"),
            CheckEach(topology.Primaries, primary => ReplicationCheck.Check(primary, isCluster)).ToCheck("replicas"),
            ClockCheck.Check(topology.Responding).ToCheck("clock"),
            LatencyCheck.Check(topology.Primaries).ToCheck("latency"),
        ];
    }

    private static Verdict CheckEach(IEnumerable<Node> nodes, Func<Node, Verdict> check) => Verdict.Combine(nodes.Select(node => (node.Address, check(node))));

    private static NodeView CreateView(Node node) => new(node.Address, node.IsPrimary ? "primary" : "replica", node.Version);
}
