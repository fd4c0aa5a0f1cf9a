using Microsoft.Playwright;
using RedisLocking.TestSupport;
using static Microsoft.Playwright.Assertions;

namespace RedisLocking.Server.Tests.Dashboard;

/// <summary>Tests that the dashboard's header and warnings follow the state of the service.</summary>
[Tier.System]
public sealed class BannerTests(DashboardBrowser browser)
{
    [Fact]
    public async Task Dashboard_shows_the_warning_about_an_eviction_policy()
    {
        await using var redis = await RedisServer.StartAsync();
        await redis.CliAsync("CONFIG", "SET", "maxmemory", "100mb");
        await redis.CliAsync("CONFIG", "SET", "maxmemory-policy", "allkeys-lru");
        await using var service = await DashboardService.StartAnonymousAsync(redis);

        await browser.VisitAsync(service, async page =>
        {
            await Expect(page.Page.Locator("#store-warning")).ToBeVisibleAsync();
            await Expect(page.Page.Locator("#store-warning")).ToContainTextAsync("allkeys-lru");
        });
    }

    [Fact]
    public async Task Header_and_key_file_banner_are_updated_without_a_reload()
    {
        await using var service = await DashboardService.StartWithKeysAsync();
        await browser.VisitAsync(service, async page =>
        {
            var banner = page.Page.Locator("#keys");
            await page.SignInAsync(DashboardService.AdminKey);
            await page.WaitUntilLiveAsync();
            var description = (await service.Http.GetAsync("/v1/service")).Text
                .Replace("\"apiKeysMistake\":null", "\"apiKeysMistake\":\"Line 3 is invalid.\"", StringComparison.Ordinal)
                .Replace("operators", "on-call", StringComparison.Ordinal);

            await page.Page.RouteAsync("**/v1/service", route => route.FulfillAsync(new() { Body = description, ContentType = "application/json" }));
            await Expect(banner).ToContainTextAsync("Line 3 is invalid.");
            await Expect(page.Page.GetByRole(AriaRole.Banner)).ToContainTextAsync("on-call");

            await page.Page.UnrouteAllAsync();
            await Expect(banner).ToBeHiddenAsync();
        });
    }
}
