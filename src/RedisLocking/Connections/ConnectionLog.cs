using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using RedisLocking.Diagnostics;
using StackExchange.Redis;

namespace RedisLocking.Connections;

/// <summary>Logs failed and restored connections. A connection is logged as restored only if it previously failed.</summary>
internal sealed class ConnectionLog(ILogger logger)
{
    // Used as a set. The values have no meaning.
    private readonly ConcurrentDictionary<(string EndPoint, ConnectionType Type), bool> _lost = new();

    public bool HasLostConnection => !_lost.IsEmpty;

    public void OnFailed(ConnectionFailedEventArgs failed)
    {
        _lost[(EndPointFormatter.Format(failed.EndPoint), failed.ConnectionType)] = true;
        if (logger.IsEnabled(LogLevel.Warning))
        {
            var failure = failed.Exception is null ? $"{failed.FailureType}" : $"{failed.FailureType}, {failed.Exception.Message}";
            logger.ConnectionFailed(EndPointFormatter.Format(failed.EndPoint), failure);
        }
    }

    public void OnRestored(ConnectionFailedEventArgs restored) => OnRestored(EndPointFormatter.Format(restored.EndPoint), restored.ConnectionType);

    /// <summary>Logs the failed connections as restored if the replacement client is connected to their servers.</summary>
    public void OnReplaced(IConnectionMultiplexer client)
    {
        foreach (var server in client.GetServers().Where(static server => server.IsConnected))
        {
            OnRestored(EndPointFormatter.Format(server.EndPoint), ConnectionType.Interactive);
            OnRestored(EndPointFormatter.Format(server.EndPoint), ConnectionType.Subscription);
        }
    }

    private void OnRestored(string endPoint, ConnectionType type)
    {
        if (_lost.TryRemove((endPoint, type), out _))
            logger.ConnectionRestored(endPoint);
    }
}
