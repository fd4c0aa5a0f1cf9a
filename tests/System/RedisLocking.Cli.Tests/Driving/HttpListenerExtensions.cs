using System.Net;

namespace RedisLocking.Cli.Tests.Driving;

internal static class HttpListenerExtensions
{
    /// <summary>Returns the next request, or null after the listener is closed.</summary>
    public static async Task<HttpListenerContext?> GetNextRequestAsync(this HttpListener listener)
    {
        try
        {
            return await listener.GetContextAsync();
        }
        catch (Exception exception) when (exception is HttpListenerException or ObjectDisposedException)
        {
            return null;
        }
    }
}
