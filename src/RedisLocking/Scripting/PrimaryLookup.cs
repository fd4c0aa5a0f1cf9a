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
        if (ClientTopology.GetPrimaries(client).ToArray() is [{ ServerType: not ServerType.Cluster } only])
            return only;
        var endPoint = await client.GetDatabase().IdentifyEndpointAsync(key, ScriptRunner.OnPrimary).ConfigureAwait(false);
        return client.GetServer(endPoint!);
    }
}
