using RedisLocking.Connections;
using RedisLocking.Timing;
using StackExchange.Redis;

namespace RedisLocking.Scripting;

/// <summary>
/// Prevents reads from a replica, which might have stale data or none. If the client finds no primary, it sends scripts and other commands that
/// might be reads to a replica, despite <see cref="ScriptRunner.OnPrimary"/>.
/// </summary>
internal static class ReplicaGuard
{
    /// <summary>Returns the error for a call if the client is connected only to replicas, or null if the call can be sent.</summary>
    public static NoPrimaryException? FindRejection(IConnectionMultiplexer client)
    {
        if (!ClientTopology.HasOnlyReplicas(client))
            return null;

        // With ConnectMode.OnDemand, the client connects to a primary only if a command needs one.
        client.GetDatabase().PingAsync(ScriptRunner.OnPrimary).IgnoreFailure();
        return new NoPrimaryException($"only a replica responds at {ClientTopology.FormatEndPoints(client)}");
    }
}
