using System.Diagnostics.CodeAnalysis;
using Microsoft.AspNetCore.Routing;
using Microsoft.AspNetCore.Routing.Patterns;
using Microsoft.Extensions.DependencyInjection;
using RedisLocking.AspNetCore.Endpoints;
using RedisLocking.AspNetCore.SetUp;

namespace Microsoft.AspNetCore.Builder;

/// <summary>
/// Provides extension methods that select individual routes from endpoints that are mapped together, such as the ASP.NET Core Identity endpoints.
/// </summary>
public static class RouteChoiceEndpointConventionBuilderExtensions
{
    /// <summary>
    /// Returns a builder whose conventions apply only to the specified routes:
    /// <c>app.MapIdentityApi&lt;User&gt;().ForRoute("/register").RequireLock(…)</c>.
    /// </summary>
    /// <param name="builder">The result of <c>MapIdentityApi</c>, <c>MapRazorPages</c>, <c>MapControllers</c>, or a similar call.</param>
    /// <param name="routes">The full routes, including their group prefixes. Case, constraints, and optional parameters are ignored.</param>
    /// <remarks>
    /// <para>
    /// The application fails to start if a route matches no endpoint, or if a selected page or action has another route that isn't selected.
    /// </para>
    /// <para>
    /// If the builder has no endpoints at all, an unmatched route is detected only for a route group. Startup also fails if the lock name requires the
    /// form or the body but the route serves only GET, or if another builder maps the same page or action without protection. Protect that route too, or
    /// call <c>DisableLocking</c> or <c>DisableIdempotency</c> on it.
    /// </para>
    /// <para>
    /// An error is logged if the selected minimal API handler has another route without the lock, or if the selected page or action appears only to
    /// display a form.
    /// </para>
    /// </remarks>
    /// <exception cref="ArgumentException"><paramref name="routes"/> is empty.</exception>
    public static IEndpointConventionBuilder ForRoute(this IEndpointConventionBuilder builder, [StringSyntax("Route")] params string[] routes)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentNullException.ThrowIfNull(routes);
        if (routes.Length == 0)
            throw new ArgumentException("ForRoute requires at least one route, such as \"/register\".", nameof(routes));

        // In a chain of ForRoute calls, each call selects from all endpoints of the original builder.
        var innerBuilder = (builder as RouteSelection)?.InnerBuilder ?? builder;
        var selection = new RouteSelection(innerBuilder, routes.Select(static route => RoutePatternFactory.Parse(route)));
        innerBuilder.WithMetadata(selection);

        if (innerBuilder is IEndpointRouteBuilder group)
            group.ServiceProvider.GetService<RouteSelectionRegistry>()?.AddGroupSelection(selection);
        return selection;
    }
}
