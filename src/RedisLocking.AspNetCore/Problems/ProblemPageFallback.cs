using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Net.Http.Headers;

namespace RedisLocking.AspNetCore.Problems;

/// <summary>Writes the built-in error page if the application's status code pages have left the response to a problem empty.</summary>
/// <remarks>
/// That happens if the error page doesn't accept the method of the request, or if an exception has already passed the status code pages
/// middleware. Neither can be predicted, so this middleware runs before the application's middleware and checks the final response.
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
