using Microsoft.AspNetCore.Components;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using RedisLocking.AspNetCore.Diagnostics;
using RedisLocking.AspNetCore.Endpoints;
using RedisLocking.AspNetCore.Values;
using RedisLocking.Core.Requests.SetUp;

namespace RedisLocking.AspNetCore.SetUp;

/// <summary>Reports attributes on interactive Blazor pages, whose events aren't HTTP requests to the page's endpoint.</summary>
internal static class InteractivePages
{
    public static void Check(IServiceProvider services, IEnumerable<Endpoint> guarded)
    {
        var endpoints = guarded.Where(static endpoint => endpoint.IsBlazorPage()).ToList();
        var pages = endpoints.Select(BlazorPages.FindComponent).OfType<Type>().Distinct().ToList();
        if (pages.Count == 0)
            return;

        UnenforcedAttributeUsage.ThrowIfUnenforced(pages.Where(IsInteractive).Select(CreateError));

        // The render mode of the router or a child component is set in Razor markup, so it isn't visible in metadata. Any page might therefore be
        // interactive if the application registers a render mode.
        if (!BlazorPages.HasRenderMode(services, endpoints[0]))
            return;

        var logger = services.GetRequiredService<ILoggerFactory>().CreateLogger(typeof(InteractivePages).FullName!);
        foreach (var page in pages.Where(MayBecomeInteractive))
            logger.PageMayBeInteractive(page.FullName!);
    }

    private static bool IsInteractive(Type page) => page.IsDefined(typeof(RenderModeAttribute), inherit: true);

    private static bool MayBecomeInteractive(Type page) => !IsInteractive(page) && !BlazorPages.IsExcludedFromInteractiveRouting(page);

    private static UnenforcedAttributeUsage CreateError(Type page) => new(
        AttributePlaces.Services,
        UnenforcedAttributeUsage.Locked,
        $"The page {page.FullName} is interactive, so its lock attributes do not apply to its event handlers. {RequestLog.LockInHandler}. "
        + "If you call RequireLock or RequireIdempotency, select only the static pages with ForRoute.");
}
