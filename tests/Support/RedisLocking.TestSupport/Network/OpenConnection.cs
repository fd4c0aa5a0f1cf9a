namespace RedisLocking.TestSupport;

/// <summary>Injects faults into a single <see cref="TcpProxy"/> connection. The methods have no effect after the connection is closed.</summary>
public sealed class OpenConnection
{
    private readonly TcpProxy _proxy;
    private readonly ProxiedConnection _connection;

    internal OpenConnection(TcpProxy proxy, ProxiedConnection connection)
    {
        _proxy = proxy;
        _connection = connection;
    }

    /// <summary>Holds requests from the client instead of forwarding them.</summary>
    public void HoldRequests() => _connection.Requests.Close();

    /// <summary>Forwards the held requests and all subsequent requests.</summary>
    public void PassRequests() => _connection.Requests.Open();

    /// <summary>Holds replies from the server until the connection is dropped. Commands still run.</summary>
    public void HoldReplies() => _connection.Replies.Close();

    /// <summary>Disconnects the client. Its held requests still reach the server after <see cref="PassRequests"/> is called.</summary>
    public void CutClient() => _connection.CutClient();

    /// <summary>Resets the connection on both sides. Held bytes are lost.</summary>
    public void Drop() => _proxy.Drop(_connection);
}
