using RedisLocking.Cli.Output;
using RedisLocking.Configuration;
using RedisLocking.Scripting;

namespace RedisLocking.Cli.Doctor;

/// <summary>Represents one run of <c>doctor</c>. It inspects the servers, tests the features in a sandbox, and always cleans up the sandbox.</summary>
internal sealed class Examination : IAsyncDisposable
{
    private readonly Sandbox _sandbox;
    private readonly DoctorClient _client;
    private readonly Cleanup _cleanup;

    /// <summary>Initializes a run without connecting.</summary>
    /// <exception cref="ArgumentException">An option is invalid.</exception>
    /// <exception cref="CommandException">A prefix is invalid.</exception>
    public Examination(RedisLockOptions options, string storePrefix, TimeProvider clock)
    {
        _sandbox = new Sandbox(RedisLockOptionsRules.ValidateAndClone(options, _ => null), storePrefix, clock);
        _client = new DoctorClient(options, _sandbox.Keys, clock);
        _cleanup = new Cleanup(_client, _sandbox);
    }

    /// <summary>Gets the result of the cleanup, or null if the run stopped before it wrote anything.</summary>
    public Verdict? CleanupResult { get; private set; }

    /// <summary>Runs all checks.</summary>
    /// <exception cref="CommandException">No primary responds, or it has stopped responding.</exception>
    public async Task<Diagnosis> RunAsync(CancellationToken cancellationToken)
    {
        try
        {
            var survey = await Topology.DiscoverAsync(_client).WaitAsync(cancellationToken);
            var serversVerdict = TopologyCheck.Check(survey);
            var sentinelsVerdict = await SentinelCheck.CheckAsync(_client, survey).WaitAsync(cancellationToken);
            List<Check> checks =
            [
                serversVerdict.ToCheck("servers"),
                sentinelsVerdict.ToCheck("sentinels"),
                CheckEach(survey.Responding, EvictionPolicyCheck.Check).ToCheck("eviction"),
                CheckEach(survey.Responding, MemoryCheck.Check).ToCheck("memory"),
                CheckEach(survey.Responding, PersistenceCheck.Check).ToCheck("persistence"),
                CheckEach(survey.Primaries, primary => ReplicationCheck.Check(primary, survey.Setup == Topology.Cluster)).ToCheck("replicas"),
                ClockCheck.Check(survey.Responding).ToCheck("clock"),
                LatencyCheck.Check(survey.Primaries).ToCheck("latency"),
            ];
            try
            {
                var permissionsVerdict = await new PermissionCheck(_client, _sandbox, survey).CheckAsync(cancellationToken);
                checks.Add(permissionsVerdict.ToCheck("rights"));

                var featureChecks = await new Features(_sandbox, _client, survey.Primaries, cancellationToken).TryAllAsync();
                checks.AddRange(featureChecks);
            }
            finally
            {
                CleanupResult = await _cleanup.RunAsync();
            }

            NodeView[] nodes = [.. survey.Nodes.Select(node => new NodeView(node.Address, node.IsPrimary ? "primary" : "replica", node.Version))];
            return new Diagnosis(survey.Setup, nodes, [.. checks, CleanupResult!.ToCheck("cleanup")], _cleanup.RemainingKeys);
        }
        catch (StoreFailure failure)
        {
            var advice = ConnectionRules.AreMissing(failure.Message) ? $" {ConnectionRules.GetAdvice(_client)}" : "";
            throw CommandException.Unavailable($"Redis could not be examined: {failure.Message}.{advice}");
        }
    }

    public ValueTask DisposeAsync() => _client.DisposeAsync();

    private static Verdict CheckEach(IEnumerable<Node> nodes, Func<Node, Verdict> check) => Verdict.Combine(nodes.Select(node => (node.Address, check(node))));
}
