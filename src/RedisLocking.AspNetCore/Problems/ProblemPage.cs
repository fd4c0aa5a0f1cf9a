using System.Text.Encodings.Web;
using Microsoft.AspNetCore.Diagnostics;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Net.Http.Headers;

namespace RedisLocking.AspNetCore.Problems;

/// <summary>Renders a problem as an HTML page for a user who submitted a form or opened a page in a browser.</summary>
internal static class ProblemPage
{
    /// <summary>Returns whether the client prefers HTML to JSON. A client that accepts any type, as most programs do, receives JSON.</summary>
    public static bool PrefersHtml(HttpRequest request)
    {
        var accepted = request.GetTypedHeaders().Accept;
        var htmlQuality = GetQuality(accepted, static type => type.MediaType.Equals("text/html", StringComparison.OrdinalIgnoreCase));
        return htmlQuality > 0 && htmlQuality > GetQuality(accepted, IsJson);

        static bool IsJson(MediaTypeHeaderValue type) =>
            type.SubType.Equals("json", StringComparison.OrdinalIgnoreCase) || type.Suffix.Equals("json", StringComparison.OrdinalIgnoreCase);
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
        var title = HtmlEncoder.Default.Encode(problem.Title ?? "");
        var detail = HtmlEncoder.Default.Encode(problem.Detail ?? "");
        response.ContentType = "text/html; charset=utf-8";
        return response.WriteAsync(
            $"<!DOCTYPE html><html lang=\"en\"><meta charset=\"utf-8\"><title>{title}</title><h1>{title}</h1><p>{detail}</p></html>", context.RequestAborted);
    }

    // The Blazor project template shows its "Not Found" page for every status code, which would be misleading here. The path that the status code
    // pages middleware uses isn't accessible, so check for an endpoint with that route.
    private static bool HasNotFoundPage(HttpContext context)
    {
        if (context.RequestServices.GetService<EndpointDataSource>() is not { } source)
            return false;

        return source.Endpoints
            .OfType<RouteEndpoint>()
            .Any(static endpoint => endpoint.RoutePattern.RawText?.Trim('/').ToUpperInvariant() is "NOT-FOUND" or "NOTFOUND");
    }

    private static double GetQuality(IList<MediaTypeHeaderValue> accepted, Func<MediaTypeHeaderValue, bool> predicate) =>
        accepted.Where(predicate)
            .Select(static type => type.Quality ?? 1)
            .DefaultIfEmpty()
            .Max();
}
