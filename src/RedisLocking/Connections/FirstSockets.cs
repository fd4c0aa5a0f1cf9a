using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using StackExchange.Redis;

namespace RedisLocking.Connections;

/// <summary>
/// Observes the first socket to each server, to distinguish a failed connection from a slow one. The task that creates a client doesn't: even after
/// a refused connection, it can wait for the whole <c>connectTimeout</c>.
/// </summary>
internal sealed class FirstSockets
{
    private readonly ConcurrentDictionary<EndPoint, Socket> _sockets = new();

    /// <summary>Gets a value indicating whether the client has tried to connect, and has closed the first socket to each server.</summary>
    public bool HaveFailed => !_sockets.IsEmpty && _sockets.All(static pair => pair.Value.SafeHandle.IsClosed);

    /// <summary>Handles <see cref="ConfigurationOptions.BeforeSocketConnect"/>.</summary>
    public void OnConnecting(EndPoint server, ConnectionType type, Socket socket)
    {
        if (type == ConnectionType.Interactive)
            _sockets.TryAdd(server, socket);
    }
}
