using Microsoft.AspNetCore.Components;
using Microsoft.AspNetCore.Components.Endpoints;
using Microsoft.AspNetCore.Components.Endpoints.Infrastructure;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using RedisLocking.AspNetCore.Diagnostics;

namespace RedisLocking.AspNetCore.SetUp;

/// <summary>Warns about attributes on interactive Blazor pages, whose events aren't HTTP requests to the page's endpoint.</summary>
internal static class InteractivePages
{
    public static void Check(IServiceProvider services, IEnumerable<Endpoint> guarded)
    {
        var pages = guarded
            .Select(static endpoint => endpoint.Metadata.GetMetadata<ComponentTypeMetadata>()?.Type)
            .OfType<Type>()
            .Distinct()
            .ToList();
        if (pages.Count == 0)
            return;

        var logger = services.GetService<ILoggerFactory>()?.CreateLogger(typeof(InteractivePages).FullName!);
        if (logger is null)
            return;

        // The render mode of the router or a child component is set in Razor markup, so it isn't visible in metadata. Any page might therefore be
        // interactive if the application registers a render mode.
        var hasRenderModes = services.GetServices<RenderModeEndpointProvider>().Any();
        foreach (var page in pages)
        {
            if (page.IsDefined(typeof(RenderModeAttribute), inherit: true))
                logger.PageIsInteractive(page.FullName!);
            else if (hasRenderModes && !page.IsDefined(typeof(ExcludeFromInteractiveRoutingAttribute), inherit: true))
                logger.PageMayBeInteractive(page.FullName!);
        }
    }
}
