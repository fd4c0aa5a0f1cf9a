using Microsoft.Playwright;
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
                await Expect(page.ErrorBanner).ToContainTextAsync("The service cannot read the locks");
                await Expect(page.ErrorBanner).ToContainTextAsync("The data is out of date");
                await Expect(page.LiveStatus).ToHaveTextAsync("not live");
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
            await Expect(page.ErrorBanner).ToContainTextAsync("The lock service did not respond. The data is out of date");
            await Expect(page.Row("order:1")).ToBeVisibleAsync();

            await page.Page.Context.SetOfflineAsync(false);
            await Expect(page.ErrorBanner).ToBeHiddenAsync();
            await page.WaitUntilLiveAsync();
            await service.AcquireAsync("order:2");
            await Expect(page.Row("order:2")).ToBeVisibleAsync();
        });
    }

    [Fact]
    public async Task Outage_banner_stays_in_view_and_a_new_search_hides_the_previous_results()
    {
        await using var service = await DashboardService.StartAnonymousAsync();
        for (var number = 0; number < 60; number++)
            await service.AcquireAsync($"order:{number}");
        await browser.VisitAsync(service, async page =>
        {
            await Expect(page.Row("order:59")).ToBeVisibleAsync();
            await page.Page.Context.SetOfflineAsync(true);
            await Expect(page.ErrorBanner).ToBeVisibleAsync();
            await page.Row("order:59").ScrollIntoViewIfNeededAsync();
            await Expect(page.ErrorBanner).ToBeInViewportAsync();

            await page.Search.FillAsync("order:7");
            await Expect(page.Locks).ToBeHiddenAsync();
            await Expect(page.Page.Locator(".summary")).ToHaveTextAsync("No data has been loaded for this search.");
            await Expect(page.ErrorBanner).ToHaveTextAsync("The lock service did not respond.");

            await page.Page.Context.SetOfflineAsync(false);
            await Expect(page.Page.GetByRole(AriaRole.Rowheader)).ToHaveTextAsync(["order:7"]);
        });
    }

    [Fact]
    public async Task History_does_not_report_a_release_for_a_lease_that_Redis_lost()
    {
        await using var redis = await RedisServer.StartAsync();
        await using var service = await DashboardService.StartAnonymousAsync(redis, TestService.ShortDeadline);
        await service.AcquireAsync("payroll", owner: "worker-7", ttl: "1h");
        await browser.VisitAsync(service, async page =>
        {
            await Expect(page.Events).ToHaveTextAsync(["acquired"]);

            await redis.KillAsync();
            await redis.RestartAsync();

            await Expect(page.Events).ToHaveTextAsync(["ended, cause unknown", "acquired"]);
            await Expect(page.Page.Locator(".event-cell .badge")).ToHaveTextAsync(["inferred"]);
        }, DashboardPage.GetLockAddress("payroll"));

        var end = (await service.Http.GetAsync("/v1/history/payroll")).Json.GetProperty("events")[0];
        end.GetProperty("type").GetString().ShouldBe("ended");
        end.GetProperty("inferred").GetBoolean().ShouldBeTrue();
    }
}
