using System.Diagnostics.CodeAnalysis;
using Microsoft.AspNetCore.Routing;
using Microsoft.AspNetCore.Routing.Patterns;
using Microsoft.Extensions.DependencyInjection;
using RedisLocking.AspNetCore.Endpoints;
using RedisLocking.AspNetCore.SetUp;

namespace Microsoft.AspNetCore.Builder;

/// <summary>For endpoints and pages that other code maps together, such as those of ASP.NET Core Identity.</summary>
public static class RouteChoiceEndpointConventionBuilderExtensions
{
    /// <summary>Returns a builder for only these routes: <c>app.MapIdentityApi&lt;User&gt;().ForRoute("/register").RequireLock(…)</c>.</summary>
    /// <param name="builder">What <c>MapIdentityApi</c>, <c>MapRazorPages</c>, <c>MapControllers</c> or a similar call has returned.</param>
    /// <param name="routes">Whole routes, with the prefixes of their groups. Case, constraints and optional parameters do not count.</param>
    /// <remarks>The start fails if a route matches no endpoint, or if a chosen page or action has another route that is not chosen.</remarks>
    /// <exception cref="ArgumentException">There is no route.</exception>
    public static IEndpointConventionBuilder ForRoute(this IEndpointConventionBuilder builder, [StringSyntax("Route")] params string[] routes)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentNullException.ThrowIfNull(routes);
        if (routes.Length == 0)
            throw new ArgumentException("ForRoute needs a route, such as \"/register\".", nameof(routes));

        // In a chain of calls, each chooses among all endpoints.
        var all = (builder as ChosenRoutes)?.All ?? builder;
        var chosen = new ChosenRoutes(all, routes.Select(static route => RoutePatternFactory.Parse(route)));
        all.WithMetadata(chosen);
        (all as IEndpointRouteBuilder)?.ServiceProvider.GetService<RouteChoices>()?.AddOfGroup(chosen);
        return chosen;
    }
}
