namespace RedisLocking.TestSupport;

/// <summary>The faults of a single connection through a <see cref="TcpProxy"/>. They do nothing once the connection has ended.</summary>
public sealed class OpenConnection
{
    private readonly TcpProxy _proxy;
    private readonly ProxiedConnection _connection;

    internal OpenConnection(TcpProxy proxy, ProxiedConnection connection) => (_proxy, _connection) = (proxy, connection);

    /// <summary>Holds back what the client sends.</summary>
    public void HoldRequests() => _connection.Requests.Close();

    /// <summary>Lets held requests and all later ones pass.</summary>
    public void PassRequests() => _connection.Requests.Open();

    /// <summary>Holds back what the server answers, until the connection is dropped. Commands still run.</summary>
    public void HoldReplies() => _connection.Replies.Close();

    /// <summary>Ends the connection for the client. Its held requests still reach the server after <see cref="PassRequests"/>.</summary>
    public void CutClient() => _connection.CutClient();

    /// <summary>Resets the connection on both sides. Held bytes are lost.</summary>
    public void Drop() => _proxy.Drop(_connection);
}
