using RedisLocking.Server.Tests.Hosting;
using RedisLocking.TestSupport;
using static Microsoft.Playwright.Assertions;

namespace RedisLocking.Server.Tests.Dashboard;

/// <summary>Tests that the dashboard marks stale data during an outage.</summary>
[Tier.System]
public sealed class OutageTests(DashboardBrowser browser)
{
    [Fact]
    public async Task Dashboard_marks_data_as_stale_during_a_Redis_outage_and_recovers()
    {
        await using var redis = await RedisServer.StartAsync();
        await using var service = await DashboardService.StartAnonymousAsync(redis, TestService.ShortDeadline);
        await service.AcquireAsync("order:1");
        await browser.VisitAsync(service, async page =>
        {
            await Expect(page.Row("order:1")).ToBeVisibleAsync();
            await Expect(page.Page.Locator("#memory")).ToBeHiddenAsync();
            redis.Pause();
            try
            {
                await page.Search.FillAsync("order"); // Typing triggers a request without waiting for the next poll.
                await Expect(page.ErrorBanner).ToContainTextAsync("The service cannot read the locks");
                await Expect(page.ErrorBanner).ToContainTextAsync("The data is out of date");
                await Expect(page.Page.Locator(".live")).ToHaveTextAsync("not live");
                await Expect(page.Row("order:1")).ToBeVisibleAsync();
            }
            finally
            {
                redis.Resume();
            }

            await Expect(page.ErrorBanner).ToBeHiddenAsync();
            await Expect(page.Row("order:1")).ToBeVisibleAsync();
        });
    }

    [Fact]
    public async Task Dashboard_reports_a_network_failure_and_recovers()
    {
        await using var service = await DashboardService.StartAnonymousAsync();
        await service.AcquireAsync("order:1");
        await browser.VisitAsync(service, async page =>
        {
            await page.WaitUntilLiveAsync();
            await page.Page.Context.SetOfflineAsync(true);
            await page.Search.FillAsync("order");
            await Expect(page.ErrorBanner).ToContainTextAsync("The lock service did not respond. The data is out of date");
            await Expect(page.Row("order:1")).ToBeVisibleAsync();

            await page.Page.Context.SetOfflineAsync(false);
            await page.Search.FillAsync("");
            await Expect(page.ErrorBanner).ToBeHiddenAsync();
            await page.WaitUntilLiveAsync();
            await service.AcquireAsync("order:2");
            await Expect(page.Row("order:2")).ToBeVisibleAsync();
        });
    }
}
