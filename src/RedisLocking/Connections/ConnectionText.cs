using System.Net;
using RedisLocking.Configuration;
using StackExchange.Redis;

namespace RedisLocking.Connections;

/// <summary>
/// Creates the options for library-managed clients from a connection string. With <c>serviceName=…</c>, its servers are Sentinels, as in
/// StackExchange.Redis.
/// </summary>
internal static class ConnectionText
{
    private const int SentinelPort = 26379;

    // A restarted server is used again within half a second. By default, the client waits 2.5 s or more between attempts.
    private const int ReconnectMilliseconds = 500;

    // This exceeds the maximum OperationDeadline, because the engine enforces the deadline of a call itself.
    private const int ClientTimeoutMilliseconds = 90_000;

    // A client that isn't allowed to subscribe doesn't open a pub/sub connection.
    private static readonly CommandMap WithoutMessages = CommandMap.Create(["SUBSCRIBE"], available: false);

    public static ConfigurationOptions Parse(string text) => WithRequired(ConnectionString.Read(text));

    /// <summary>Sets the options that the engine depends on, overriding the application's values.</summary>
    public static ConfigurationOptions WithRequired(ConfigurationOptions options)
    {
        options.AbortOnConnectFail = false;

        // Scripts and Sentinels publish on channels without a prefix. A client with a prefix would subscribe to other channels.
        options.ChannelPrefix = default;
        options.ClientName ??= "RedisLocking";

        // A queued call might run after its caller has timed out. A call that fails immediately can be retried, even on another primary.
        options.BacklogPolicy = BacklogPolicy.FailFast;
        options.ReconnectRetryPolicy = new LinearRetry(ReconnectMilliseconds);
        options.AsyncTimeout = Math.Max(options.AsyncTimeout, ClientTimeoutMilliseconds);

        // The search for the primary needs INFO. Client 3.x sends INFO only with AllowAdmin. The permissions of the Redis user still apply.
        options.AllowAdmin = true;
        return options;
    }

    /// <summary>Returns the channel prefix in the connection string. Library-managed clients don't use it.</summary>
    public static string ChannelPrefixOf(string text) => (string?)ConnectionString.Read(text).ChannelPrefix ?? "";

    /// <summary>Creates the options for a connection to one Sentinel, with the same password and TLS settings as the servers.</summary>
    public static ConfigurationOptions OfSentinel(ConfigurationOptions options, EndPoint sentinel)
    {
        var one = To(options, sentinel);
        one.CommandMap = CommandMap.Sentinel;
        one.ConfigurationChannel = "";
        one.DefaultDatabase = null;
        return one;
    }

    /// <summary>Creates the options for a connection to only the primary that the Sentinels have selected.</summary>
    public static ConfigurationOptions OfPrimary(ConfigurationOptions options, EndPoint primary) => To(options, primary);

    /// <summary>Creates the options for a client that receives no pub/sub messages and doesn't depend on the thread pool.</summary>
    public static ConfigurationOptions WithThreads(ConfigurationOptions options, EndPoint[] endPoints)
    {
        var one = To(options, endPoints);
        one.ConfigurationChannel = "";
        if (one.CommandMap == CommandMap.Default)
            one.CommandMap = WithoutMessages;

        // An HTTP proxy in the connection string is also a tunnel, and must not be replaced.
        one.Tunnel ??= new ClientThreads();
        return one;
    }

    public static IEnumerable<EndPoint> Sentinels(ConfigurationOptions options) => options.EndPoints.Select(WithPort);

    private static ConfigurationOptions To(ConfigurationOptions options, params EndPoint[] endPoints)
    {
        var one = options.Clone();
        one.EndPoints.Clear();
        foreach (var endPoint in endPoints)
            one.EndPoints.Add(endPoint);
        one.ServiceName = null;
        one.TieBreaker = "";
        return one;
    }

    private static EndPoint WithPort(EndPoint endPoint) => endPoint switch
    {
        DnsEndPoint { Port: 0 } named => new DnsEndPoint(named.Host, SentinelPort),
        IPEndPoint { Port: 0 } address => new IPEndPoint(address.Address, SentinelPort),
        _ => endPoint,
    };
}
