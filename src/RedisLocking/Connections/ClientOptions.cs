using System.Net;
using RedisLocking.Configuration;
using StackExchange.Redis;

namespace RedisLocking.Connections;

/// <summary>
/// Creates the options for library-managed clients from a connection string. With <c>serviceName=…</c>, its servers are Sentinels, as in
/// StackExchange.Redis.
/// </summary>
internal static class ClientOptions
{
    private const int SentinelPort = 26379;

    // With this interval, the client tries to reconnect about twice a second. By default, it waits 2.5 s or more between attempts.
    private const int ReconnectMilliseconds = 500;

    // The client's timeout exceeds the maximum OperationDeadline, because this library enforces the deadline of each call itself.
    private const int ClientTimeoutMilliseconds = 90_000;

    // A client that isn't allowed to subscribe doesn't open a pub/sub connection.
    private static readonly CommandMap WithoutPubSub = CommandMap.Create([with(StringComparer.Ordinal), "SUBSCRIBE"], available: false);

    public static ConfigurationOptions Parse(string connectionString)
    {
        var options = ConnectionString.ParseOptions(connectionString);

        // On Garnet, the client would receive messages on its connection for commands. That server deadlocks if a script publishes to such a connection.
        // ConfigureClient can enable the option, because the access token of a separate pub/sub connection isn't renewed.
        options.SharedSubscriptionConnection = false;
        return ApplyRequiredSettings(options);
    }

    /// <summary>Sets the options that this library depends on, overriding the application's values.</summary>
    public static ConfigurationOptions ApplyRequiredSettings(ConfigurationOptions options)
    {
        options.AbortOnConnectFail = false;

        // Connecting needs the thread pool, so it must not be deferred until a renewal needs a server.
        options.ConnectMode = ConnectMode.Eager;

        // Scripts and Sentinels publish on channels without a prefix. A client with a prefix would subscribe to other channels.
        options.ChannelPrefix = default;
        options.ClientName ??= "RedisLocking";

        // Don't queue calls while disconnected, because a queued call might run after its caller has timed out. A call that fails immediately can be
        // retried, even on another primary.
        options.BacklogPolicy = BacklogPolicy.FailFast;
        options.ReconnectRetryPolicy = new LinearRetry(ReconnectMilliseconds);
        options.AsyncTimeout = Math.Max(options.AsyncTimeout, ClientTimeoutMilliseconds);

        // Finding the primary requires INFO, which the client sends only with AllowAdmin. The permissions of the Redis user still apply.
        options.AllowAdmin = true;
        return options;
    }

    /// <summary>Returns the channel prefix in the connection string. Library-managed clients don't use it.</summary>
    public static string GetChannelPrefix(string connectionString) => (string?)ConnectionString.ParseOptions(connectionString).ChannelPrefix ?? "";

    /// <summary>Creates the options for a connection to one Sentinel. <see cref="ClientFactory"/> applies its login.</summary>
    public static ConfigurationOptions ForSentinel(ConfigurationOptions options, EndPoint sentinel)
    {
        var copy = CloneFor(options, sentinel);
        copy.CommandMap = CommandMap.Sentinel;
        copy.ConfigurationChannel = "";
        copy.DefaultDatabase = null;
        return copy;
    }

    /// <summary>Determines whether the options were created by <see cref="ForSentinel"/>.</summary>
    public static bool IsForSentinel(ConfigurationOptions options) => options.CommandMap == CommandMap.Sentinel;

    /// <summary>Creates the options for a connection to only the primary that the Sentinels have selected.</summary>
    public static ConfigurationOptions ForPrimary(ConfigurationOptions options, EndPoint primary) => CloneFor(options, primary);

    /// <summary>Creates the options for the <see cref="SpareClient"/>, which receives no pub/sub messages.</summary>
    public static ConfigurationOptions ForSpare(ConfigurationOptions options, EndPoint[] endPoints)
    {
        var copy = CloneFor(options, endPoints);
        copy.ConfigurationChannel = "";
        if (copy.CommandMap == CommandMap.Default)
            copy.CommandMap = WithoutPubSub;
        return copy;
    }

    public static IEnumerable<EndPoint> GetSentinels(ConfigurationOptions options) => options.EndPoints.Select(WithDefaultSentinelPort);

    /// <summary>Formats the servers or Sentinels in the options for use in messages.</summary>
    public static string FormatEndPoints(ConfigurationOptions options)
    {
        var withPorts = options.Clone();
        withPorts.SetDefaultPorts();
        var endPoints = string.IsNullOrEmpty(options.ServiceName) ? withPorts.EndPoints : GetSentinels(options);
        return string.Join(", ", endPoints.Select(EndPointFormatter.Format));
    }

    private static ConfigurationOptions CloneFor(ConfigurationOptions options, params EndPoint[] endPoints)
    {
        var copy = options.Clone();
        copy.EndPoints.Clear();
        foreach (var endPoint in endPoints)
            copy.EndPoints.Add(endPoint);

        // The copy connects directly to the specified servers. Among multiple servers, it must select the same primary as the main client.
        copy.ServiceName = null;
        if (endPoints.Length == 1)
            copy.TieBreaker = "";
        return copy;
    }

    private static EndPoint WithDefaultSentinelPort(EndPoint endPoint) => endPoint switch
    {
        DnsEndPoint { Port: 0 } named => new DnsEndPoint(named.Host, SentinelPort),
        IPEndPoint { Port: 0 } address => new IPEndPoint(address.Address, SentinelPort),
        _ => endPoint,
    };
}
