using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Components;
using Microsoft.AspNetCore.Components.Web;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using RedisLocking.AspNetCore.Tests.Hosting;

namespace RedisLocking.AspNetCore.Tests.Pages;

[Tier.Unit]
public sealed class InteractivePageTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Startup_fails_for_a_lock_or_idempotency_on_an_interactive_page(bool isIdempotent)
    {
        var failure = await Should.ThrowAsync<InvalidOperationException>(() => TestApp.StartAsync(
            app =>
            {
                var page = app.MapRazorComponents<Club>().DisableLocking().ForRoute("/interactive");
                _ = isIdempotent ? page.RequireIdempotency() : page.RequireLock("a");
            },
            services: services => services.AddRazorComponents()));

        failure.Message.ShouldStartWith($"The page {typeof(Interactive).FullName} is interactive");
        failure.Message.ShouldContain("TryAcquireAsync");
    }

    [Theory]
    [InlineData("/routed", true, LogEventIds.PageMayBeInteractive)]
    [InlineData("/routed", false, null)]
    [InlineData("/static", true, null)]
    public async Task Startup_warns_if_interactive_events_might_bypass_the_lock(string route, bool hasRenderModes, int? warning)
    {
        await using var app = await TestApp.StartAsync(
            app => app.MapRazorComponents<Club>().DisableLocking().ForRoute(route).RequireLock("a"),
            services: services =>
            {
                var components = services.AddRazorComponents();
                if (hasRenderModes)
                    components.AddInteractiveServerComponents();
            });

        app.Logs.FromLibrary(LogLevel.Warning).Select(line => (int?)line.Id).SingleOrDefault().ShouldBe(warning);
        app.Logs.FromLibrary(LogLevel.Warning).ShouldAllBe(line => line.Text.Contains(nameof(InteractivePageTests)) && line.Text.Contains("TryAcquireAsync"));
    }

    [Route("/interactive"), InteractiveServer]
    public sealed class Interactive : ComponentBase;

    [Route("/routed")]
    public sealed class Routed : ComponentBase;

    [Route("/static"), ExcludeFromInteractiveRouting]
    public sealed class NeverInteractive : ComponentBase;

    // The Razor compiler generates a class like this for "@rendermode InteractiveServer".
    private sealed class InteractiveServerAttribute : RenderModeAttribute
    {
        public override IComponentRenderMode Mode => RenderMode.InteractiveServer;
    }
}
