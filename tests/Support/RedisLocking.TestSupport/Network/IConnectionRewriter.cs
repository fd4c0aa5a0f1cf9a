namespace RedisLocking.TestSupport;

/// <summary>Rewrites the traffic of one <see cref="TcpProxy"/> connection. The two methods can be called concurrently.</summary>
internal interface IConnectionRewriter
{
    /// <summary>Returns the bytes to send to the server in place of one complete request.</summary>
    byte[] RewriteRequest(byte[] request);

    /// <summary>Returns the bytes to send to the client in place of the bytes just received from the server.</summary>
    ReadOnlyMemory<byte> RewriteReplies(ReadOnlyMemory<byte> bytes) => bytes;
}
