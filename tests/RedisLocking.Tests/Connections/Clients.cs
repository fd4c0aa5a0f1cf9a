using Microsoft.Extensions.Logging.Abstractions;
using RedisLocking.Configuration;
using RedisLocking.Connections;
using RedisLocking.TestSupport;
using RedisLocking.Timing;
using StackExchange.Redis;

namespace RedisLocking.Tests.Connections;

/// <summary>What the tests of connections share.</summary>
internal static class Clients
{
    /// <summary>Longer than a replacement takes on a busy machine, so that a call that fails shows a fault.</summary>
    public static readonly TimeSpan LongDeadline = Patience.ForCall;

    public static RedisConnection Connect(string connectionString, ClientCredentials credentials = default) =>
        RedisConnection.To(connectionString, new MonotonicClock(TimeProvider.System), NullLogger.Instance, credentials);

    /// <summary>A value for <c>ConfigureClient</c>.</summary>
    public static Func<ConfigurationOptions, CancellationToken, Task> Configuring(Action<ConfigurationOptions> configure) => async (client, _) =>
    {
        await Task.Yield();
        configure(client);
    };

    /// <summary>Takes a free lock and releases it.</summary>
    public static async Task LockAsync(this ILockProvider locks, string name = "free") =>
        (await (await locks.Mutex(name).AcquireAsync(TimeSpan.Zero)).ReleaseAsync()).ShouldBeTrue();

    /// <summary>Returns when an attempt to lock fails with this text.</summary>
    public static Task UntilRefusedAsync(this ILockProvider locks, string text) => Eventually.BecomesTrueAsync(
        async () => (await Should.ThrowAsync<LockUnavailableException>(() => locks.LockAsync())).Message.Contains(text, StringComparison.Ordinal),
        $"the error says '{text}'");

    /// <summary>Returns when the spare client is connected to this server.</summary>
    public static Task UntilSpareReachesAsync(this RedisConnection connection, RedisServer server) => Eventually.BecomesTrueAsync(
        async () =>
        {
            var asking = connection.Spare!.Connected?.GetServers()[0].InfoRawAsync("server") ?? Task.FromResult<string?>(null);
            await ((Task)asking).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return asking.IsCompletedSuccessfully && ServerQuestion.Field(await asking, "tcp_port") == $"{server.Port}";
        },
        "the spare client reaches the server");

    /// <summary>The lines of <c>CLIENT LIST</c> for our own clients.</summary>
    public static async Task<string[]> OurConnectionsAsync(this RedisServer server) =>
        [.. (await server.CliAsync("CLIENT", "LIST")).Text!.Split('\n').Where(line => line.Contains(" name=RedisLocking ", StringComparison.Ordinal))];

    /// <summary>Closes the connection of a line of <c>CLIENT LIST</c>.</summary>
    public static Task CloseAsync(this RedisServer server, string connection) => server.CliAsync("CLIENT", "KILL", "ID", connection.Split(' ')[0]["id=".Length..]);
}
