using System.Runtime.CompilerServices;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Http.Timeouts;

namespace RedisLocking.AspNetCore.Tests.Hosting;

internal static class RequestTimeouts
{
    /// <summary>Lets the timeout of the request pass now. ASP.NET Core's middleware takes no <see cref="TimeProvider"/>, so this cancels the source of its token.</summary>
    public static void PassTimeout(this HttpContext context)
    {
        var timeout = context.Features.GetRequiredFeature<IHttpRequestTimeoutFeature>().RequestTimeoutToken;
        Unsafe.As<CancellationToken, CancellationTokenSource>(ref timeout).Cancel();
    }
}
