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
        var timeoutToken = context.Features.GetRequiredFeature<IHttpRequestTimeoutFeature>().RequestTimeoutToken;

        // The only field of a CancellationToken is the reference to its source.
        Unsafe.As<CancellationToken, CancellationTokenSource>(ref timeoutToken).Cancel();
    }
}
