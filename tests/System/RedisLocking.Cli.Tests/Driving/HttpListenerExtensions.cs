using System.Net;

namespace RedisLocking.Cli.Tests.Driving;

internal static class HttpListenerExtensions
{
    /// <summary>Returns the next request, or null after the listener is closed.</summary>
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
