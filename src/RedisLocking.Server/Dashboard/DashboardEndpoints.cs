namespace RedisLocking.Server.Dashboard;

/// <summary>Maps <c>/</c> and the dashboard's static files. They allow anonymous access, because the page fetches all data with the user's API key.</summary>
internal static class DashboardEndpoints
{
    private const string Page = "index.html";

    private static readonly string[] Methods = [HttpMethods.Get, HttpMethods.Head];

    public static void MapDashboard(this IEndpointRouteBuilder routes)
    {
        foreach (var asset in DashboardAsset.ReadAll())
        {
            var path = asset.Name == Page ? "/" : $"/dashboard/{asset.Name}";
            // The page loads about thirty files, which shouldn't count toward the rate limit.
            routes.MapMethods(path, Methods, context => SendAsync(context, asset)).AllowAnonymous().DisableRateLimiting().ExcludeFromDescription();
        }
    }

    // The browser revalidates each file and gets 304 if it's unchanged, so a page never mixes the files of two versions.
    private static Task SendAsync(HttpContext context, DashboardAsset asset)
    {
        // The page's links are relative, so they would leave a base path that was requested without its trailing slash.
        if (!context.Request.Path.HasValue)
            return TypedResults.Redirect($"{context.Request.PathBase}/").ExecuteAsync(context);

        SecurityHeaders.Set(context.Response.Headers);
        context.Response.Headers.CacheControl = "no-cache";
        return TypedResults.Bytes(asset.Content, asset.ContentType, entityTag: asset.Tag).ExecuteAsync(context);
    }
}
