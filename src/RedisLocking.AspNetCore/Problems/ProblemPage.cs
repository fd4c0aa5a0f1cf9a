using System.Text.Encodings.Web;
using Microsoft.AspNetCore.Diagnostics;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Net.Http.Headers;

namespace RedisLocking.AspNetCore.Problems;

/// <summary>A problem as an HTML page, for a person who has sent a form or opened a page in a browser.</summary>
internal static class ProblemPage
{
    /// <summary>Whether the client prefers HTML to JSON. A client that accepts everything, as most programs do, gets JSON.</summary>
    public static bool IsFor(HttpRequest request)
    {
        var accepted = request.GetTypedHeaders().Accept;
        var html = Quality(accepted, static type => type.MediaType.Equals("text/html", StringComparison.OrdinalIgnoreCase));
        return html > 0 && html > Quality(accepted, static type => type.SubType.Equals("json", StringComparison.OrdinalIgnoreCase) || type.Suffix.Equals("json", StringComparison.OrdinalIgnoreCase));
    }

    /// <summary>Writes the built-in page, or leaves the body empty so that the application's status code pages are shown.</summary>
    public static Task WriteAsync(HttpContext context, ProblemDetails problem)
    {
        var hasStatusCodePages = context.Features.Get<IStatusCodePagesFeature>() is { Enabled: true } && !HasNotFoundPage(context);
        if (hasStatusCodePages && context.Features.Get<DeferredProblemFeature>() is { } deferred)
        {
            deferred.Defer(problem);
            return Task.CompletedTask;
        }

        return WriteBuiltInAsync(context, problem);
    }

    public static Task WriteBuiltInAsync(HttpContext context, ProblemDetails problem)
    {
        var response = context.Response;
        response.StatusCode = problem.Status!.Value;
        var (title, detail) = (HtmlEncoder.Default.Encode(problem.Title ?? ""), HtmlEncoder.Default.Encode(problem.Detail ?? ""));
        response.ContentType = "text/html; charset=utf-8";
        return response.WriteAsync(
            $"<!DOCTYPE html><html lang=\"en\"><meta charset=\"utf-8\"><title>{title}</title><h1>{title}</h1><p>{detail}</p></html>", context.RequestAborted);
    }

    // Blazor's template shows such a page for every status, and "Not Found" would mislead. The path that the middleware uses is not visible.
    private static bool HasNotFoundPage(HttpContext context) =>
        context.RequestServices.GetService<EndpointDataSource>()?.Endpoints.OfType<RouteEndpoint>()
            .Any(static endpoint => endpoint.RoutePattern.RawText?.Trim('/').ToUpperInvariant() is "NOT-FOUND" or "NOTFOUND") is true;

    private static double Quality(IList<MediaTypeHeaderValue> accepted, Func<MediaTypeHeaderValue, bool> isMeant) =>
        accepted.Where(isMeant).Select(type => type.Quality ?? 1).DefaultIfEmpty().Max();
}
