using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using RedisLocking.Core.Attributes.Transactions;

namespace RedisLocking.AspNetCore.Transactions;

/// <summary>
/// Releases the locks that are still waiting for a save after all middleware has run. The scope is disposed only after the response is sent, so the client's
/// next request could otherwise find them held.
/// </summary>
internal static class UnsavedChangesMiddleware
{
    public static RequestDelegate Wrap(RequestDelegate next) => async context =>
    {
        try
        {
            await next(context).ConfigureAwait(false);
        }
        finally
        {
            // Read the feature directly, because HttpContext.RequestServices would create a scope for a request that has none.
            if (ApplicationTransactions.From(context.Features.Get<IServiceProvidersFeature>()?.RequestServices) is { } transactions)
                await transactions.ReleaseUnsavedAsync().ConfigureAwait(false);
        }
    };
}
