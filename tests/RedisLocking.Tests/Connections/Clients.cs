using Microsoft.Extensions.Logging.Abstractions;
using RedisLocking.Configuration;
using RedisLocking.Connections;
using RedisLocking.TestSupport;
using RedisLocking.Timing;
using StackExchange.Redis;

namespace RedisLocking.Tests.Connections;

/// <summary>Provides helpers for the connection tests.</summary>
internal static class Clients
{
    /// <summary>A deadline that exceeds the time to replace a client on a busy machine, so that a failed call indicates a bug.</summary>
    public static readonly TimeSpan LongDeadline = TestTimeouts.ServerCall;

    public static RedisConnection Connect(string connectionString, ClientCredentials credentials = default) =>
        RedisConnection.Create(connectionString, new MonotonicClock(TimeProvider.System), NullLogger.Instance, credentials);

    /// <summary>Creates an asynchronous callback for <c>ConfigureClient</c>.</summary>
    public static Func<ConfigurationOptions, CancellationToken, Task> CreateConfigureCallback(Action<ConfigurationOptions> configure) => async (client, _) =>
    {
        await Task.Yield();
        configure(client);
    };

    /// <summary>Acquires and releases an available lock.</summary>
    public static async Task AcquireAndReleaseAsync(this ILockProvider locks, string name = "free")
    {
        var lease = await locks.Mutex(name).AcquireAsync(TimeSpan.Zero);
        (await lease.ReleaseAsync()).ShouldBeTrue();
    }

    /// <summary>Waits until an acquire attempt fails with a message that contains the specified text.</summary>
    public static Task UntilUnavailableAsync(this ILockProvider locks, string text) => Eventually.BecomesTrueAsync(
        async () =>
        {
            var failure = await Should.ThrowAsync<LockUnavailableException>(() => locks.AcquireAndReleaseAsync());
            return failure.Message.Contains(text, StringComparison.Ordinal);
        },
        $"the error contains '{text}'");

    /// <summary>Waits until the spare client is connected to the specified server.</summary>
    public static Task UntilSpareReachesAsync(this RedisConnection connection, RedisServer server) => Eventually.BecomesTrueAsync(
        async () =>
        {
            var spare = connection.Spare!.ConnectedClient;
            if (spare is null)
                return false;

            // The query can fail while the client reconnects. The next poll then tries again.
            var query = spare.GetServers()[0].InfoRawAsync("server");
            await ((Task)query).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return query.IsCompletedSuccessfully && ServerQuery.GetField(await query, "tcp_port") == $"{server.Port}";
        },
        "the spare client reaches the server");

    /// <summary>Returns the <c>CLIENT LIST</c> lines of the library-managed clients.</summary>
    public static async Task<string[]> GetLibraryConnectionsAsync(this RedisServer server)
    {
        var reply = await server.CliAsync("CLIENT", "LIST");
        var lines = reply.Text!.Split('\n');
        return [.. lines.Where(line => line.Contains(" name=RedisLocking ", StringComparison.Ordinal))];
    }

    /// <summary>Closes the connection that a <c>CLIENT LIST</c> line describes, such as <c>id=7 addr=127.0.0.1:50000</c>.</summary>
    public static Task KillConnectionAsync(this RedisServer server, string clientListLine)
    {
        var idField = clientListLine.Split(' ')[0];
        return server.CliAsync("CLIENT", "KILL", "ID", idField["id=".Length..]);
    }
}
