using System.Net;

namespace RedisLocking.Cli.Tests.Driving;

internal static class Listening
{
    /// <summary>The next request. Null after the listener was closed.</summary>
    public static async Task<HttpListenerContext?> NextAsync(this HttpListener listener)
    {
        try
        {
            return await listener.GetContextAsync();
        }
        catch (Exception closed) when (closed is HttpListenerException or ObjectDisposedException)
        {
            return null;
        }
    }
}
