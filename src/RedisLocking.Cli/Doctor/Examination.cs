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
    /// <exception cref="FailedException">A prefix is invalid.</exception>
    public Examination(RedisLockOptions options, string storePrefix, TimeProvider clock)
    {
        _sandbox = new Sandbox(RedisLockOptionsRules.Checked(options, _ => null), storePrefix, clock);
        _client = new DoctorClient(options, _sandbox.Keys, clock);
        _cleanup = new Cleanup(_client, _sandbox);
    }

    /// <summary>Gets the result of the cleanup, or null if the run stopped before it wrote anything.</summary>
    public Verdict? Cleaned { get; private set; }

    /// <summary>Runs all checks.</summary>
    /// <exception cref="FailedException">No primary responds, or it has stopped responding.</exception>
    public async Task<Diagnosis> RunAsync(CancellationToken cancellationToken)
    {
        try
        {
            var survey = await Survey.TakeAsync(_client).WaitAsync(cancellationToken);
            List<Check> checks =
            [
                Members.Check(survey).Of("servers"),
                (await Sentinels.CheckAsync(_client, survey).WaitAsync(cancellationToken)).Of("sentinels"),
                OfEach(survey.Answering, Eviction.Check).Of("eviction"),
                OfEach(survey.Answering, Memory.Check).Of("memory"),
                OfEach(survey.Answering, Persistence.Check).Of("persistence"),
                OfEach(survey.Primaries, primary => Replication.Check(primary, survey.Setup == Survey.Cluster)).Of("replicas"),
                Clocks.Check(survey.Answering).Of("clock"),
                Latency.Check(survey.Primaries).Of("latency"),
            ];
            try
            {
                checks.Add((await new Rights(_client, _sandbox, survey).CheckAsync(cancellationToken)).Of("rights"));
                checks.AddRange(await new Features(_sandbox, _client, survey.Primaries, cancellationToken).TryAllAsync());
            }
            finally
            {
                Cleaned = await _cleanup.RunAsync();
            }

            NodeSeen[] nodes = [.. survey.Nodes.Select(node => new NodeSeen(node.Address, node.IsPrimary ? "primary" : "replica", node.Version))];
            return new Diagnosis(survey.Setup, nodes, [.. checks, Cleaned!.Of("cleanup")], _cleanup.LeftKeys);
        }
        catch (StoreFailure failure)
        {
            var advice = EntryRules.AreMissing(failure.Message) ? $" {EntryRules.Advice(_client)}" : "";
            throw FailedException.Unavailable($"Redis could not be examined: {failure.Message}.{advice}");
        }
    }

    public ValueTask DisposeAsync() => _client.DisposeAsync();

    private static Verdict OfEach(IEnumerable<Node> nodes, Func<Node, Verdict> check) => Verdict.OfNodes(nodes.Select(node => (node.Address, check(node))));
}
