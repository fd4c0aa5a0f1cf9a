using System.Runtime.CompilerServices;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Http.Timeouts;

namespace RedisLocking.AspNetCore.Tests.Hosting;

internal static class RequestTimeouts
{
    /// <summary>
    /// Triggers the request timeout immediately. The timeout middleware doesn't use a <see cref="TimeProvider"/>, so this cancels the source of its
    /// cancellation token.
    /// </summary>
    public static void TriggerTimeout(this HttpContext context)
    {
        var timeout = context.Features.GetRequiredFeature<IHttpRequestTimeoutFeature>().RequestTimeoutToken;
        Unsafe.As<CancellationToken, CancellationTokenSource>(ref timeout).Cancel();
    }
}
