using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using RedisLocking.Core.Requests.Transactions;

namespace RedisLocking.AspNetCore.Transactions;

/// <summary>
/// Releases the locks whose release was deferred until a <c>SaveChanges</c> call that never came. Disposing the request's scope would also release them,
/// but only after the response is sent, so the client's next request could find them held.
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
            var requestServices = context.Features.Get<IServiceProvidersFeature>()?.RequestServices;
            if (ApplicationTransactions.From(requestServices) is { } transactions)
                await transactions.ReleaseUnsavedAsync().ConfigureAwait(false);
        }
    };
}
