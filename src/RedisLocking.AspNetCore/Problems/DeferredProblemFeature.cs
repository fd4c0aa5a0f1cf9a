using Microsoft.AspNetCore.Diagnostics;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;

namespace RedisLocking.AspNetCore.Problems;

/// <summary>Tracks a problem whose page is left to the application's status code pages. <see cref="ProblemPageFallback"/> adds it to a request.</summary>
internal sealed class DeferredProblemFeature(HttpContext context)
{
    /// <summary>Gets the problem, or null if the request has none.</summary>
    public ProblemDetails? Problem { get; private set; }

    /// <summary>Sets the status code of the problem, and leaves the body empty.</summary>
    public void Defer(ProblemDetails problem)
    {
        Problem = problem;
        context.Response.StatusCode = problem.Status!.Value;
        context.Response.OnStarting(RestoreStatusCode);
    }

    // The re-executed request has the original method. If it doesn't match the error page, another endpoint might respond with 404.
    private Task RestoreStatusCode()
    {
        var isReExecuted = context.Features.Get<IStatusCodeReExecuteFeature>() is not null;
        if (isReExecuted && context.Response.StatusCode >= StatusCodes.Status400BadRequest)
            context.Response.StatusCode = Problem!.Status!.Value;
        return Task.CompletedTask;
    }
}
