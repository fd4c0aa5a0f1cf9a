using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Net.Http.Headers;

namespace RedisLocking.AspNetCore.Problems;

/// <summary>
/// Writes the built-in error page if a rejected request was left to the application's status code pages, and they didn't write a response body.
/// </summary>
/// <remarks>
/// That happens if the application's error page doesn't accept the HTTP method of the request, or if an exception has already propagated past the
/// status code pages middleware. Neither can be predicted, so this middleware runs before the application's middleware and checks the final response.
/// </remarks>
internal sealed class ProblemPageFallback : IStartupFilter
{
    public static void Add(IServiceCollection services) => services.TryAddEnumerable(ServiceDescriptor.Singleton<IStartupFilter, ProblemPageFallback>());

    public Action<IApplicationBuilder> Configure(Action<IApplicationBuilder> next) => app => next(app.Use(InvokeAsync));

    private static Task InvokeAsync(HttpContext context, RequestDelegate next)
    {
        var acceptsHtml = context.Request.Headers.Accept.ToString().Contains("text/html", StringComparison.OrdinalIgnoreCase);
        return acceptsHtml ? InvokeForBrowserAsync(context, next) : next(context);
    }

    private static async Task InvokeForBrowserAsync(HttpContext context, RequestDelegate next)
    {
        var deferred = new DeferredProblemFeature(context);
        context.Features.Set(deferred);
        try
        {
            await next(context).ConfigureAwait(false);
        }
        finally
        {
            context.Features.Set<DeferredProblemFeature>(null);
        }

        if (deferred.Problem is { } problem && IsEmptyError(context.Response))
        {
            // If the error page rejected the HTTP method, routing has added this header. It describes the error page instead of the requested endpoint.
            context.Response.Headers.Remove(HeaderNames.Allow);
            await ProblemPage.WriteBuiltInAsync(context, problem).ConfigureAwait(false);
        }
    }

    // The status code pages middleware uses the same conditions.
    private static bool IsEmptyError(HttpResponse response) =>
        response is { HasStarted: false, StatusCode: >= StatusCodes.Status400BadRequest, ContentLength: null, ContentType: null or "" };
}
