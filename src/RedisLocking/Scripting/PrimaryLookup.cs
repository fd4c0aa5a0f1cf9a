using RedisLocking.Connections;
using StackExchange.Redis;

namespace RedisLocking.Scripting;

/// <summary>Finds the server for a keyless command that must reach the same server as a script.</summary>
internal static class PrimaryLookup
{
    /// <summary>
    /// Returns the primary to which the client currently sends calls for the key. This takes a round trip unless there's a single
    /// primary outside a Cluster.
    /// </summary>
    public static async Task<IServer> FindAsync(IConnectionMultiplexer client, RedisKey key)
    {
        var primaries = ClientTopology.GetPrimaries(client).ToArray();
        if (primaries is [{ ServerType: not ServerType.Cluster } onlyPrimary])
            return onlyPrimary;
        var endPoint = await client.GetDatabase().IdentifyEndpointAsync(key, ScriptRunner.OnPrimary).ConfigureAwait(false);
        return client.GetServer(endPoint!);
    }
}
