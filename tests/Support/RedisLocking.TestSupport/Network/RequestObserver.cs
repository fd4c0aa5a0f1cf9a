using System.Text;

namespace RedisLocking.TestSupport;

/// <summary>Shows a test each command before the server gets it, so that the test can act between two calls of a client.</summary>
internal sealed class RequestObserver(Func<string, Task> beforeRequest) : IConnectionRewriter
{
    public byte[] RewriteRequest(byte[] request)
    {
        beforeRequest(Encoding.Latin1.GetString(request)).GetAwaiter().GetResult();
        return request;
    }
}
