using System.Globalization;
using RedisLocking.Scripting;
using StackExchange.Redis;

namespace RedisLocking.Administration;

/// <summary>Scans the keys of all primaries with SCAN. Each step is bounded, so that Redis can serve other clients in between.</summary>
internal sealed class KeyScan(ScriptRunner runner, TimeSpan operationDeadline)
{
    /// <summary>The largest number of keys in one step. It takes Redis a few tenths of a millisecond.</summary>
    private const int LargestStep = 1000;

    /// <summary>
    /// If few locks match the pattern, a page would have to scan all keys. It therefore ends after this many steps, with
    /// the locks found so far.
    /// </summary>
    private const int MostSteps = 20;

    /// <summary>Returns about the requested number of matching keys, or fewer, and where to continue. Null means that the scan is complete.</summary>
    /// <exception cref="StoreFailure">Redis did not answer.</exception>
    /// <exception cref="ArgumentException">The node of the cursor is no longer a primary.</exception>
    public async Task<(IReadOnlySet<string> Keys, LockCursor? Next)> PageAsync(string pattern, LockCursor? from, int size)
    {
        var deadline = runner.Clock.Now + operationDeadline;
        var nodes = await NodesAsync(deadline).ConfigureAwait(false);
        var node = 0;
        var position = 0UL;
        if (from is { } cursor)
        {
            node = nodes.FindIndex(one => one.Id == cursor.Node);
            if (node < 0)
                throw new ArgumentException("The server of this cursor is no longer a primary. Start the listing again.", nameof(from));
            position = cursor.Position;
        }

        var keys = new HashSet<string>(StringComparer.Ordinal);
        for (var step = 0; step < MostSteps && keys.Count < size; step++)
        {
            position = await StepAsync(nodes[node].Keys, position, pattern, Math.Min(Math.Max(size - keys.Count, 64) * (step + 1), LargestStep), keys, deadline).ConfigureAwait(false);
            if (position == 0 && ++node == nodes.Count)
                return (keys, null);
        }

        return (keys, new LockCursor(nodes[node].Id, position));
    }

    private async Task<ulong> StepAsync(RedisKey[] keysOfNode, ulong position, string pattern, int count, HashSet<string> keys, TimeSpan deadline)
    {
        var reply = (RedisResult[])(await runner.RunAsync(AdministrationScripts.Scan, _ => keysOfNode, [position.ToString(CultureInfo.InvariantCulture), pattern, count], deadline).ConfigureAwait(false))!;
        foreach (var key in reply.Skip(1))
            keys.Add((string)key!);
        return ulong.Parse((string)reply[0]!, CultureInfo.InvariantCulture);
    }

    /// <summary>The primaries, each with the KEYS that route a script to it. In a Cluster, this is a key that belongs to the node.</summary>
    private async Task<List<(string Id, RedisKey[] Keys)>> NodesAsync(TimeSpan deadline)
    {
        var multiplexer = await runner.OpenAsync(deadline).ConfigureAwait(false);
        if (!runner.Connection.Cluster.IsCluster(multiplexer))
            return [(LockCursor.OnlyNode, [])]; // Without a key, because Garnet would never end the scan: it would wait for the lock that the script has on the key.

        try
        {
            // The client reads the configuration when it connects and whenever the cluster changes. Asking for it again
            // would require allowAdmin on a client of the application.
            var cluster = multiplexer.GetEndPoints().Select(endPoint => multiplexer.GetServer(endPoint)).First(one => one is { IsConnected: true, ClusterConfiguration: not null }).ClusterConfiguration!;
            return [.. cluster.Nodes.Where(node => node.Slots.Count > 0).Select(node => (node.NodeId, new[] { runner.Keys.TokenOfSlot(node.Slots[0].From, cluster: true) })).OrderBy(node => node.NodeId, StringComparer.Ordinal)];
        }
        catch (Exception error)
        {
            throw new StoreFailure("no node of the cluster is connected", mayHaveRun: false, error);
        }
    }
}
