namespace RedisLocking.TestSupport;

/// <summary>Changes what one connection through a <see cref="TcpProxy"/> carries. The two directions are called at the same time.</summary>
internal interface IConnectionRewriter
{
    /// <summary>Gets one whole request, and returns what the server gets instead.</summary>
    byte[] RewriteRequest(byte[] request);

    /// <summary>Gets the next bytes from the server, and returns what the client gets now.</summary>
    ReadOnlyMemory<byte> RewriteReplies(ReadOnlyMemory<byte> bytes) => bytes;
}
