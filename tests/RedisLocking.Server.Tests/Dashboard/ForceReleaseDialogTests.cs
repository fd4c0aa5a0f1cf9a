using System.Net;
using Microsoft.Playwright;
using RedisLocking.Server.Tests.Hosting;
using RedisLocking.TestSupport;
using static Microsoft.Playwright.Assertions;

namespace RedisLocking.Server.Tests.Dashboard;

/// <summary>Tests that the force-release dialog acts only on the holders that the operator has confirmed.</summary>
[Tier.System]
public sealed class ForceReleaseDialogTests(DashboardBrowser browser)
{
    private const string Name = "order:42";
    private const string GoneNote = "The listed holders no longer hold the lock. Any new holder keeps it.";

    private static readonly string Address = DashboardPage.GetLockAddress(Name);

    // For ten seconds, the service replays its response to a duplicate request. If the first request never arrived, it has none.
    [Theory]
    [InlineData(true, "^(Force-released from job-7|The holder that you confirmed no longer holds the lock)")]
    [InlineData(false, "^The holder that you confirmed no longer holds the lock. The previous request might have released it")]
    public async Task Second_click_after_a_lost_response_does_not_release_the_next_holder(bool hasArrived, string expected)
    {
        await using var service = await DashboardService.StartAnonymousAsync();
        var lease = await service.AcquireAsync(Name, owner: "job-7");
        var waiting = service.AcquireAsync(Name, owner: "job-7", wait: "5m");
        await browser.VisitAsync(service, async page =>
        {
            await Expect(page.State).ToHaveTextAsync("Held; 1 waiter.");
            await page.Page.RouteAsync(IsForcedRelease, async route =>
            {
                await (hasArrived ? route.FetchAsync() : service.ReleaseAsync(lease));
                await route.AbortAsync();
            });
            await page.ForceRelease.ClickAsync();
            await page.Button("Force-release").ClickAsync();
            await Expect(page.Dialog.GetByRole(AriaRole.Alert))
                .ToHaveTextAsync($"It is unknown whether the lock was released. The lock service did not respond. {GoneNote}");
            await page.Page.UnrouteAllAsync();

            await page.Button("Force-release").ClickAsync();

            await Expect(page.Dialog).ToHaveCountAsync(0);
            (await page.Page.GetByRole(AriaRole.Status).InnerTextAsync()).ShouldMatch(expected);
        }, Address);
        (await service.Http.GetAsync(await waiting.WithTestTimeout())).Status.ShouldBe(HttpStatusCode.OK);
    }

    [Fact]
    public async Task Dialog_cannot_release_a_holder_that_replaced_the_listed_one()
    {
        await using var service = await DashboardService.StartAnonymousAsync();
        var lease = await service.AcquireAsync(Name, owner: "job-7");
        await browser.VisitAsync(service, async page =>
        {
            await page.ForceRelease.ClickAsync();
            await page.Button("Force-release").FocusAsync();

            await service.ReleaseAsync(lease);
            await service.AcquireAsync(Name, owner: "job-8");

            await Expect(page.Page.Locator("td, th").GetByText("job-8").First).ToBeAttachedAsync();
            await Expect(page.Dialog.GetByRole(AriaRole.Alert)).ToHaveTextAsync(GoneNote);
            await Expect(page.Dialog.GetByRole(AriaRole.Listitem)).ToHaveTextAsync("job-7 (detached)");
            await Expect(page.Button("Force-release")).ToBeDisabledAsync();
            await Expect(page.Button("Cancel")).ToBeFocusedAsync();
        }, Address);
    }

    [Theory]
    [InlineData(3)]
    [InlineData(ILockAdministration.MaxHolders + 3)]
    public async Task Renewals_of_readers_change_neither_the_list_nor_the_focus(int readerCount)
    {
        await using var service = await DashboardService.StartAnonymousAsync();
        List<string> leases = [];
        for (var reader = 0; reader < readerCount; reader++)
            leases.Add(await service.AcquireAsync(Name, owner: $"reader-{reader}", mode: "read"));
        await browser.VisitAsync(service, async page =>
        {
            await page.ForceRelease.ClickAsync();
            await page.Button("Force-release").FocusAsync();
            var listed = await page.Dialog.GetByRole(AriaRole.Listitem).AllTextContentsAsync();

            // The page's table is ordered by expiration, so it shows when a renewal has been read.
            for (var reader = 0; reader < 2; reader++)
            {
                (await service.Http.PutAsync(leases[reader])).Status.ShouldBe(HttpStatusCode.OK);
                await Expect(page.Page.Locator("tbody .owner").First).ToHaveTextAsync($"reader-{reader + 1}");
            }

            await Expect(page.Dialog.GetByRole(AriaRole.Alert)).ToBeEmptyAsync();
            await Expect(page.Dialog.GetByRole(AriaRole.Listitem)).ToHaveTextAsync(listed);
            await Expect(page.Button("Force-release")).ToBeFocusedAsync();
        }, Address);
    }

    [Fact]
    public async Task Reader_that_joins_is_released_only_after_a_further_confirmation()
    {
        await using var service = await DashboardService.StartAnonymousAsync();
        await service.AcquireAsync(Name, owner: "hung", mode: "read");
        await browser.VisitAsync(service, async page =>
        {
            await page.ForceRelease.ClickAsync();

            await service.AcquireAsync(Name, owner: "healthy", mode: "read");

            await Expect(page.Dialog.GetByRole(AriaRole.Alert)).ToContainTextAsync("Others now share the lock");
            await Expect(page.Button("Force-release")).ToBeDisabledAsync();
            await page.Dialog.GetByLabel("Also release the holders that aren't listed").CheckAsync();
            await page.Button("Force-release").ClickAsync();
            await Expect(page.Page.GetByRole(AriaRole.Status)).ToContainTextAsync("Force-released from hung (detached); healthy (detached).");
        }, Address);
    }

    [Fact]
    public async Task Force_release_during_an_outage_reports_the_unknown_outcome_once()
    {
        await using var redis = await RedisServer.StartAsync();
        await using var service = await DashboardService.StartAnonymousAsync(redis, TestService.ShortDeadline);
        await service.AcquireAsync(Name);
        await browser.VisitAsync(service, async page =>
        {
            await page.ForceRelease.ClickAsync();
            await redis.KillAsync();

            await page.Button("Force-release").ClickAsync();

            await Expect(page.Dialog.GetByRole(AriaRole.Alert))
                .ToHaveTextAsync("It is unknown whether the lock was released. The lock service or its store is unavailable.");
        }, Address);
    }

    private static bool IsForcedRelease(string url) => url.Contains("?lease=", StringComparison.Ordinal);
}
