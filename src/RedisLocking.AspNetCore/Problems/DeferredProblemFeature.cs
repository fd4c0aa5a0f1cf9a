using Microsoft.AspNetCore.Diagnostics;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Mvc;

namespace RedisLocking.AspNetCore.Problems;

/// <summary>
/// Stores the problem details of a rejected request whose error page is rendered by the application's status code pages, and preserves the status code.
/// <see cref="ProblemPageFallback"/> adds this feature to a request.
/// </summary>
internal sealed class DeferredProblemFeature(HttpContext context)
{
    // [Idempotent] and [Fenced] replace the response feature while they buffer the response, and run its OnStarting callbacks before the error page is
    // executed. RestoreStatusCode must run after the error page, so it's registered with the original feature.
    private readonly IHttpResponseFeature _serverResponse = context.Features.GetRequiredFeature<IHttpResponseFeature>();

    /// <summary>Gets the problem, or null if the request has none.</summary>
    public ProblemDetails? Problem { get; private set; }

    /// <summary>Sets the status code of the problem, and leaves the body empty.</summary>
    public void Defer(ProblemDetails problem)
    {
        Problem = problem;
        context.Response.StatusCode = problem.Status!.Value;
        _serverResponse.OnStarting(static state => ((DeferredProblemFeature)state).RestoreStatusCode(), this);
    }

    // The request that is re-executed for the error page has the original HTTP method. If the page doesn't accept that method, another endpoint might
    // respond with 404, which must not replace the status code of the problem.
    private Task RestoreStatusCode()
    {
        var isReExecuted = context.Features.Get<IStatusCodeReExecuteFeature>() is not null;
        if (isReExecuted && context.Response.StatusCode >= StatusCodes.Status400BadRequest)
            context.Response.StatusCode = Problem!.Status!.Value;
        return Task.CompletedTask;
    }
}
