using RedisLocking.TestSupport;
using StackExchange.Redis;

namespace RedisLocking.Tests.Leases;

/// <summary>
/// Creates the connection of an application that uses transactions. Before the client sends a transaction, it waits up to <c>syncTimeout</c> for the
/// replies to its conditions, and then aborts it. The default is too short for a busy machine.
/// </summary>
internal static class TransactionClient
{
    public static Task<ConnectionMultiplexer> ConnectAsync(RedisServer server) =>
        ConnectionMultiplexer.ConnectAsync(server.ConnectionString + ",syncTimeout=30000,connectTimeout=30000").WithTestTimeout();
}
