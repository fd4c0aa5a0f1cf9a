using Microsoft.Extensions.Logging;
using RedisLocking.Configuration;
using RedisLocking.Core.Threads;
using RedisLocking.Diagnostics;
using RedisLocking.Timing;
using StackExchange.Redis;

namespace RedisLocking.Connections;

// The parts that create our own client and keep it with the primary.
internal sealed partial class RedisConnection
{
    /// <summary>Why calls find no server, if the client's own errors do not tell: a refused login, a failed setup, or a view that is wrong. Otherwise null.</summary>
    public string? Diagnosis =>
        Current is not { } client ? Trouble()
        : (client.GetServers().All(static server => server.IsConnected) ? null : Trouble()) ?? (Follower is null ? ClientView.Diagnose(client, _ours) : null);

    /// <summary>The client for renewals and synchronous calls while the thread pool is blocked. Null for the application's client.</summary>
    public SpareClient? Spare { get; private init; }

    /// <summary>Finds the primary through Sentinels. Null without Sentinels.</summary>
    private PrimaryFollower? Follower { get; init; }

    /// <summary>Replaces our client if a new one does better. Null for the application's client, and with Sentinels.</summary>
    private ClientWatch? Watch { get; init; }

    /// <summary>Null if <see cref="Watch"/> is null.</summary>
    private RoleCheck? Role { get; init; }

    /// <summary>Returns why a new client could not be set up or log in.</summary>
    private Func<string?> Trouble { get; init; } = static () => null;

    public static RedisConnection To(string connectionString, MonotonicClock clock, ILogger logger, ClientCredentials credentials = default)
    {
        var parsed = ConnectionString.Parse(connectionString);
        if (parsed.IsMalformed)
            logger.InvalidSetting($"{nameof(RedisLockOptions.ConnectionString)} {ParsedConnectionString.MalformedPart}");
        return To(new ClientFactory(ConnectionText.WithRequired(parsed.Options), credentials.For(connectionString), clock), clock, logger);
    }

    public static RedisConnection To(ClientFactory factory, MonotonicClock clock, ILogger logger)
    {
        var hasSentinels = !string.IsNullOrEmpty(factory.Options.ServiceName) && factory.Options.EndPoints.Count > 0;
        var connection = hasSentinels ? Followed(factory, clock, logger) : Watched(factory, clock, logger);
        connection.WhenOpened(connection.Spare!.Follow);
        connection.WhenRestored(connection.Spare.Suspect);
        return connection;
    }

    /// <summary>The client for a call that is sent now. A <see cref="BlockedThread"/> gets the spare one, whose answers need no thread of the pool.</summary>
    /// <param name="client">The result of <see cref="OpenAsync"/>.</param>
    public IConnectionMultiplexer ForThisThread(IConnectionMultiplexer client) => BlockedThread.Current is null ? client : Spare?.Replacing(client) ?? client;

    /// <summary>Checks that our client is still with a primary. Calls do this by themselves, but subscriptions do not.</summary>
    public void CheckRole()
    {
        if (Current is { } multiplexer)
            Role?.OnUsed(multiplexer);
    }

    private static RedisConnection Followed(ClientFactory factory, MonotonicClock clock, ILogger logger)
    {
        var follower = new PrimaryFollower(factory, clock, logger);
        var connection = new RedisConnection(follower.OpenAsync, () => factory.Options.DefaultDatabase ?? 0, ours: true, clock, logger)
        {
            Follower = follower,
            Spare = new SpareClient(factory, clock),
            Trouble = () => follower.Trouble,
        };
        follower.OnMoved = connection.MoveTo;
        return connection;
    }

    private static RedisConnection Watched(ClientFactory factory, MonotonicClock clock, ILogger logger)
    {
        RedisConnection connection = null!;
        connection = new RedisConnection(() => factory.ConnectAsync(), () => factory.Options.DefaultDatabase ?? 0, ours: true, clock, logger)
        {
            Watch = new ClientWatch(factory, () => connection.Current, multiplexer => connection.MoveTo(multiplexer), clock, logger),
            Role = new RoleCheck(() => connection.LookForPrimary(), clock),
            Spare = new SpareClient(factory, clock),
            Trouble = () => factory.Trouble,
        };
        connection.WhenOpened(connection.Watch.OnOpened);
        connection.WhenRestored(connection.Watch.OnRestored);
        return connection;
    }
}
