using System.Net;

namespace RedisLocking.Connections;

/// <summary>Formats an endpoint as <c>host:port</c> for use in messages.</summary>
internal static class EndPointFormatter
{
    public static string Format(EndPoint? endPoint) => endPoint switch
    {
        DnsEndPoint named => $"{named.Host}:{named.Port}",
        null => "?",
        _ => endPoint.ToString()!,
    };
}
