using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using RedisLocking.Core.Attributes.Transactions;

namespace RedisLocking.AspNetCore.Transactions;

/// <summary>
/// Releases the locks that wait for a save which no middleware has made. The scope ends only after the response, so the client's next request
/// could otherwise meet them.
/// </summary>
internal static class UnsavedChanges
{
    public static RequestDelegate Around(RequestDelegate next) => async context =>
    {
        try
        {
            await next(context).ConfigureAwait(false);
        }
        finally
        {
            // A request that has used no service has no scope, and gets none.
            if (ApplicationTransactions.Of(context.Features.Get<IServiceProvidersFeature>()?.RequestServices) is { } transactions)
                await transactions.ReleaseUnsavedAsync().ConfigureAwait(false);
        }
    };
}
