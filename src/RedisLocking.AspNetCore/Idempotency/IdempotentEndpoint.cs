using Microsoft.AspNetCore.Diagnostics;
using Microsoft.AspNetCore.Http;
using RedisLocking.AspNetCore.Diagnostics;
using RedisLocking.AspNetCore.Endpoints;
using RedisLocking.Core.Attributes.Policies;

namespace RedisLocking.AspNetCore.Idempotency;

/// <summary>The settings of an idempotent endpoint. They are read once and used for each of its requests.</summary>
/// <param name="Endpoint">The endpoint that routing has chosen.</param>
/// <param name="Policy">Its policy.</param>
/// <param name="Tags">Its route and the name of its policy.</param>
/// <param name="Identity">Computed at the first request, because that looks at all endpoints.</param>
internal sealed record IdempotentEndpoint(Endpoint Endpoint, IdempotencyPolicy Policy, RequestTags Tags, Lazy<EndpointIdentity> Identity)
{
    /// <summary>Null if the key is the header <c>Idempotency-Key</c>.</summary>
    public KeyTemplate? Key { get; init; }

    /// <summary>For a header that is optional only by default, and that no request has had. Null for other endpoints.</summary>
    public FirstReport? HeaderNeverSent { get; init; }

    /// <summary>For a form with a key that is above the limit.</summary>
    public FirstReport LargeForm { get; } = new();

    /// <summary>For an answer that is stored outside of the handler's commit.</summary>
    public FirstReport AnswerBesideCommit { get; } = new();

    /// <summary>For a lock that a replay needs too.</summary>
    public FirstReport LockedBeforeReplay { get; } = new();

    /// <summary>Whether requests with this method change something, so that they must not run twice.</summary>
    public static bool Includes(string method) =>
        !HttpMethods.IsGet(method) && !HttpMethods.IsHead(method) && !HttpMethods.IsOptions(method) && !HttpMethods.IsTrace(method) && !HttpMethods.IsConnect(method)
        && !method.Equals("QUERY", StringComparison.OrdinalIgnoreCase);

    /// <summary>Whether the request shows an error page, or a form with its conflict. That is no answer to the key, even if the page is idempotent.</summary>
    public static bool IsErrorPage(HttpContext context) =>
        context.Features.Get<IExceptionHandlerFeature>() is not null || context.Features.Get<IStatusCodeReExecuteFeature>() is not null
        || RefusedForms.IsShowing(context);
}
