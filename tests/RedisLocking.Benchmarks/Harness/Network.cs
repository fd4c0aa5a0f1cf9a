using System.Net;
using RedisLocking.TestSupport;

namespace RedisLocking.Benchmarks.Harness;

/// <summary>Simulates a network in front of a local server.</summary>
internal static class Network
{
    private static readonly TimeSpan EachWay = TimeSpan.FromMilliseconds(0.5);

    /// <summary>Starts a proxy that adds 1 ms to each round trip. Returns null for a remote server, which has a network already.</summary>
    public static TcpProxy? TryAddOneMillisecond(string endpoint)
    {
        var colon = endpoint.LastIndexOf(':');
        var host = endpoint[..colon];
        var isLocal = host == "localhost" || (IPAddress.TryParse(host, out var address) && IPAddress.IsLoopback(address));
        if (!isLocal)
            return null;

        var proxy = TcpProxy.Start(int.Parse(endpoint[(colon + 1)..]));
        proxy.DelayToServer = proxy.DelayToClient = EachWay;
        return proxy;
    }
}
