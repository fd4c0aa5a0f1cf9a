using System.Text.RegularExpressions;
using RedisLocking.Scripting;
using StackExchange.Redis;

namespace RedisLocking.Administration;

/// <summary>
/// Represents a server whose keys are scanned: either one Cluster node, or the client's only endpoint. That endpoint might be a proxy for multiple
/// shards. SCAN is therefore never called from a Lua script, because a script can access only one of those shards.
/// </summary>
internal sealed partial class ScannedServer
{
    private readonly ScriptRunner _runner;
    private readonly IDatabase _database;
    private readonly TimeSpan _deadline;

    // The Cluster node to scan, or null if commands are sent to the only endpoint.
    private IServer? _node;

    private ScannedServer(ScriptRunner runner, IDatabase database, IServer? node, TimeSpan deadline)
    {
        _runner = runner;
        _database = database;
        _node = node;
        _deadline = deadline;
    }

    /// <summary>Finds the server that currently owns a slot.</summary>
    public static async Task<ScannedServer> ForSlotAsync(ScriptRunner runner, IConnectionMultiplexer client, int slot, TimeSpan deadline)
    {
        var database = client.GetDatabase();
        if (!runner.IsCluster())
            return new ScannedServer(runner, database, node: null, deadline);

        // The client's slot map can be stale, so find the node through a call with a key, which Redis redirects to the slot's owner.
        var keyInSlot = runner.Keys.GetSlotCounter(slot, isCluster: true);
        var endPoint = await runner.WaitForReplyAsync(database.IdentifyEndpointAsync(keyInSlot, ScriptRunner.OnPrimary), deadline).ConfigureAwait(false);
        return new ScannedServer(runner, database, client.GetServer(endPoint!), deadline);
    }

    /// <summary>Reads the server's state. It must be read before the first <see cref="ScanAsync"/>, because it determines where SCAN is sent.</summary>
    /// <param name="identifyByConnection">Identifies the server process if the server doesn't report its run ID.</param>
    public async Task<ServerState> ReadStateAsync(Func<ServerRun> identifyByConnection)
    {
        var runId = await ReadRunIdAsync().ConfigureAwait(false);
        var run = runId is null ? identifyByConnection() : new ServerRun(ServerRun.RunIdSource, runId);
        if (_node is { } node)
        {
            try
            {
                var clusterNodes = await DescribeAsync("CLUSTER", "NODES").ConfigureAwait(false);
                return ServerState.FromClusterNodes(clusterNodes, run);
            }
            catch (RedisServerException error) when (IsUnsupportedCommand(error) && !MayHaveOtherNodes(node))
            {
                // The endpoint has hash slots, but doesn't expose its shards, so scan it as a single server.
                _node = null;
            }
        }

        return new ServerState(ServerState.OnlyNode, SlotSet.All, run);
    }

    /// <summary>Runs one SCAN step, adds the keys that it finds, and returns the next position.</summary>
    public async Task<string> ScanAsync(string position, string pattern, int count, HashSet<string> keys)
    {
        var result = await SendAsync("SCAN", [position, "MATCH", pattern, "COUNT", count]).ConfigureAwait(false);
        var reply = (RedisResult[])result!;
        keys.UnionWith((string[])reply[1]!);
        return (string)reply[0]!;
    }

    private static bool IsUnsupportedCommand(RedisServerException error) => !ServerErrors.IsTransient(error) && !ServerErrors.IsMissingPermission(error);

    private static bool MayHaveOtherNodes(IServer node)
    {
        if (node.ServerType != ServerType.Cluster)
            return false;

        // The count is null if the client doesn't know the topology, in which case other nodes might exist.
        var shardCount = node.ClusterConfiguration?.Nodes.Count(clusterNode => clusterNode.Slots.Count > 0);
        return shardCount != 1;
    }

    /// <summary>Returns the <c>run_id</c> field of <c>INFO server</c>, or null if the server doesn't provide it.</summary>
    private async Task<string?> ReadRunIdAsync()
    {
        try
        {
            var info = await DescribeAsync("INFO", "server").ConfigureAwait(false);
            var match = RunIdRegex().Match(info);
            return match.Success ? match.Groups["id"].Value : null;
        }
        catch (RedisServerException error) when (!ServerErrors.IsTransient(error))
        {
            return null;
        }
    }

    /// <summary>Returns the reply to a command that describes the server, such as <c>INFO server</c> or <c>CLUSTER NODES</c>.</summary>
    private async Task<string> DescribeAsync(string command, string subcommand)
    {
        try
        {
            var reply = await SendAsync(command, [subcommand]).ConfigureAwait(false);
            return (string)reply!;
        }
        catch (RedisCommandException error) when (!ServerErrors.IsTransient(error))
        {
            // The client doesn't allow the command, so run it in a script.
            var arguments = ScriptRunner.GetEvalArguments(AdministrationScripts.Describe, [], [command, subcommand]);
            var reply = await SendAsync("EVAL", arguments).ConfigureAwait(false);
            return (string)reply!;
        }
    }

    private Task<RedisResult> SendAsync(string command, ICollection<object> arguments)
    {
        if (ReplicaGuard.FindRejection(_database.Multiplexer) is { } rejection)
            return Task.FromException<RedisResult>(rejection);

        // The client sends SCAN to a specific server only if a database is specified.
        var call = _node is null
            ? _database.ExecuteAsync(command, arguments, ScriptRunner.OnPrimary)
            : _node.ExecuteAsync(_database.Database, command, arguments);
        return _runner.WaitForReplyAsync(call, _deadline);
    }

    // The pattern excludes a run ID of all zeros, which some proxies return.
    [GeneratedRegex(@"\brun_id:(?<id>0*[1-9a-f][0-9a-f]*)", RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex RunIdRegex();
}
