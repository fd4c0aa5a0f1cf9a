using Microsoft.Playwright;
using RedisLocking.TestSupport;
using static Microsoft.Playwright.Assertions;

namespace RedisLocking.Server.Tests.Dashboard;

/// <summary>Tests the dashboard page that lists contended locks.</summary>
[Tier.System]
public sealed class ContentionPageTests(DashboardBrowser browser, RedisServerFixture redis)
{
    private const string Address = "#/contention";

    [Fact]
    public async Task Uncontended_acquisitions_with_a_wait_time_are_not_listed()
    {
        await using var service = await DashboardService.StartAnonymousAsync(redis.Server);
        await service.AcquireAsync("nightly-import");
        for (var attempt = 0; attempt < 200; attempt++)
            await service.CauseConflictAsync("nightly-import");
        for (var number = 0; number < 50; number++)
            await service.ReleaseAsync(await service.AcquireAsync($"order:{number}", wait: "10s"));

        await browser.VisitAsync(service, async page =>
        {
            await Expect(page.Page.GetByRole(AriaRole.Rowheader)).ToHaveTextAsync(["nightly-import"]);
            await Expect(page.Page.Locator("td[data-label=Rejected]")).ToHaveTextAsync("200");
            await Expect(page.Page.Locator(".summary").First).ToContainTextAsync("1 lock,");
        }, Address);
    }

    [Fact]
    public async Task Contention_page_counts_the_waits_of_clients_that_disconnected()
    {
        await using var service = await DashboardService.StartAnonymousAsync();
        await service.AcquireAsync("payroll");
        await using var first = await service.StartWaitingAsync("payroll", "first", expectedWaiters: 1);
        await using var second = await service.StartWaitingAsync("payroll", "second", expectedWaiters: 2);

        await first.DisconnectAsync();
        await second.DisconnectAsync();

        await browser.VisitAsync(service, async page =>
        {
            await Expect(page.Page.Locator("td[data-label=Canceled]")).ToHaveTextAsync("2");
            await Expect(page.Page.Locator("td[data-label=Rejected]")).ToHaveTextAsync("0");
            await Expect(page.Page.Locator("td[data-label=Waiting]")).ToHaveTextAsync("0");
        }, Address);
    }

    [Fact]
    public async Task Percentiles_are_shown_without_additional_digits()
    {
        await using var service = await DashboardService.StartAnonymousAsync();
        await browser.VisitAsync(service, async page =>
        {
            var texts = await page.Page.EvaluateAsync<string[]>(
                "async () => [0, 0.0007, 0.029, 0.57, 5, 5.1, 30, 60, 75, 1300].map((await import('./dashboard/format.js')).percentile)");

            texts.ShouldBe(["0 ms", "0.7 ms", "29 ms", "570 ms", "5 s", "5.1 s", "30 s", "1m", "1m 15s", "21m"]);
        });
    }

    [Fact]
    public async Task Contention_page_states_that_its_list_is_cut()
    {
        await using var service = await DashboardService.StartAnonymousAsync();
        for (var number = 0; number < 60; number++)
        {
            await service.AcquireAsync($"order:{number}");
            await service.CauseConflictAsync($"order:{number}");
        }

        await browser.VisitAsync(service, async page =>
        {
            await Expect(page.Page.GetByRole(AriaRole.Rowheader)).ToHaveCountAsync(50);
            await Expect(page.Page.Locator(".summary").First).ToContainTextAsync("60 locks");
            await Expect(page.Page.Locator(".summary").First).ToContainTextAsync("Only the 50 most contended are shown.");
        }, Address);
    }

    [Fact]
    public async Task Key_with_a_prefix_is_told_which_names_the_page_covers()
    {
        await using var service = await DashboardService.StartWithKeysAsync("Service:ApiKeys:1:Prefixes:0=shop:");
        await service.AcquireAsync("payroll");
        await service.CauseConflictAsync("payroll");
        await browser.VisitAsync(service, async page =>
        {
            await page.SignInAsync(DashboardService.ReadKey);

            await Expect(page.Page.Locator(".empty")).ToContainTextAsync("a lock that your API key can access.");
            await Expect(page.Page.GetByRole(AriaRole.Banner)).ToContainTextAsync("wallboard (read) · only shop:…");
            await page.Link("Held locks").ClickAsync();
            await Expect(page.Page.Locator(".empty")).ToContainTextAsync("No locks that your API key can access are held.");
        }, Address);
    }
}
