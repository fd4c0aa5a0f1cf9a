using System.Text;

namespace RedisLocking.TestSupport;

/// <summary>Invokes a callback before each command is forwarded, so that a test can act between two calls of a client.</summary>
internal sealed class RequestObserver(Func<string, Task> beforeRequest) : IConnectionRewriter
{
    public byte[] RewriteRequest(byte[] request)
    {
        beforeRequest(Encoding.Latin1.GetString(request)).GetAwaiter().GetResult();
        return request;
    }
}
