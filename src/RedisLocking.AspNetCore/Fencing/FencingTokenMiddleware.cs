using System.Globalization;
using Microsoft.AspNetCore.Http;

namespace RedisLocking.AspNetCore.Fencing;

/// <summary>Rejects a request if its fencing token is lower than a previous token for the same resource.</summary>
internal sealed class FencingTokenMiddleware(RequestDelegate next, IFencingTokenStore store)
{
    public Task InvokeAsync(HttpContext context) =>
        context.Request.Headers.ContainsKey(FencingHeaders.Token) ? InvokeCheckedAsync(context) : next(context);

    private async Task InvokeCheckedAsync(HttpContext context)
    {
        var tokens = context.Request.Headers[FencingHeaders.Token];
        var resources = context.Request.Headers[FencingHeaders.Resource];
        if (tokens.Count != 1 || resources.Count > 1 || !FencingToken.TryParse(tokens[0], CultureInfo.InvariantCulture, out var token))
        {
            await FencingResponses.WriteInvalidTokenAsync(context).ConfigureAwait(false);
            return;
        }

        // The library's clients send a hashed or escaped lock name as the resource. It contains no slash, so it can't collide with a path.
        var resource = resources.Count == 1 ? resources[0]! : (context.Request.PathBase + context.Request.Path).ToUriComponent();
        var isAccepted = await store.TryAdvanceAsync(resource, token, context.RequestAborted).ConfigureAwait(false);
        if (!isAccepted)
        {
            await FencingResponses.WriteStaleTokenAsync(context).ConfigureAwait(false);
            return;
        }

        context.Features.Set<IFencingTokenFeature>(new FencingTokenFeature(token, resource));
        await next(context).ConfigureAwait(false);
    }
}
