using Microsoft.Playwright;
using RedisLocking.TestSupport;
using static Microsoft.Playwright.Assertions;

namespace RedisLocking.Server.Tests.Dashboard;

/// <summary>Tests the dashboard's list of held locks.</summary>
[Tier.System]
public sealed class HeldLocksTests(DashboardBrowser browser)
{
    [Fact]
    public async Task Lock_list_updates_live_when_a_lock_is_acquired_and_released()
    {
        await using var service = await DashboardService.StartAnonymousAsync();
        await service.AcquireAsync("order:1", owner: "existing-holder");
        await browser.VisitAsync(service, async page =>
        {
            await Expect(page.Row("order:1")).ToContainTextAsync("existing-holder");
            await page.WaitUntilLiveAsync();

            var lease = await service.AcquireAsync("order:2", owner: "job-7");
            await Expect(page.Row("order:2")).ToContainTextAsync("job-7");

            await service.ReleaseAsync(lease);
            await Expect(page.Row("order:2")).ToHaveCountAsync(0);
            await Expect(page.Row("order:1")).ToBeVisibleAsync();
        });
    }

    [Fact]
    public async Task Lock_list_marks_a_released_lock_during_its_minimum_hold()
    {
        await using var service = await DashboardService.StartAnonymousAsync();
        var lease = await service.AcquireAsync("report", owner: "released-by-name", minHold: "10m");
        await browser.VisitAsync(service, async page =>
        {
            await Expect(page.Row("report")).ToContainTextAsync("released-by-name");
            await Expect(page.Row("report").Locator(".badge")).ToHaveCountAsync(0);

            await service.ReleaseAsync(lease);

            await Expect(page.Row("report").Locator(".badge")).ToHaveTextAsync("released, in its minimum hold");
        });
    }

    [Fact]
    public async Task Lease_row_counts_down_and_disappears_on_expiry()
    {
        await using var service = await DashboardService.StartAnonymousAsync();
        await browser.VisitAsync(service, async page =>
        {
            await page.WaitUntilLiveAsync();
            await service.AcquireAsync("long");
            var remainingTime = page.Row("long").Locator(".lifetime > span").First;
            var initialText = await remainingTime.TextContentAsync();
            await Expect(remainingTime).Not.ToHaveTextAsync(initialText!);

            // A short lease can expire before a busy browser shows it, so reacquire the lock until it's visible.
            await Eventually.BecomesTrueAsync(AcquireAndCheckAsync, "the short lease is shown", TestTimeouts.LongOperation);
            await Expect(page.Row("short")).ToHaveCountAsync(0);

            async Task<bool> AcquireAndCheckAsync()
            {
                await service.Http.PostAsync("/v1/locks/short", new { ttl = "5s" });
                return await page.Row("short").IsVisibleAsync();
            }
        });
    }

    [Fact]
    public async Task Search_filters_the_lock_list_and_is_stored_in_the_URL()
    {
        await using var service = await DashboardService.StartAnonymousAsync();
        await service.AcquireAsync("order:1");
        await service.AcquireAsync("user:1");
        await browser.VisitAsync(service, async page =>
        {
            await Expect(page.Row("user:1")).ToBeVisibleAsync();
            await page.Search.PressSequentiallyAsync("order:");
            await Expect(page.Row("user:1")).ToHaveCountAsync(0);
            await Expect(page.Row("order:1")).ToBeVisibleAsync();
            await Expect(page.Search).ToBeFocusedAsync();
            await Expect(page.Page).ToHaveURLAsync(new Uri(service.Address, "/#/?search=order%3A").ToString());

            await page.Page.ReloadAsync();
            await Expect(page.Search).ToHaveValueAsync("order:");
            await Expect(page.Row("order:1")).ToBeVisibleAsync();
            await page.WaitUntilLiveAsync();
            await service.AcquireAsync("user:2");
            await service.AcquireAsync("order:2");
            await Expect(page.Row("order:2")).ToBeVisibleAsync();
            await Expect(page.Row("user:2")).ToHaveCountAsync(0);

            await page.Search.FillAsync("no such");
            await Expect(page.Page.GetByText("No held lock has no such in its name or holder.")).ToBeVisibleAsync();
        });
    }

    [Fact]
    public async Task Lock_list_can_be_sorted_and_extended_beyond_100_rows()
    {
        await using var service = await DashboardService.StartAnonymousAsync();
        for (var i = 0; i < 130; i++)
            await service.AcquireAsync($"lock:{i}");
        var waiting = service.AcquireAsync("lock:77", wait: "10m"); // It must outlast the start of the browser, and the whole visit.
        await browser.VisitAsync(service, async page =>
        {
            var rows = page.Locks.Locator("tbody tr");
            await Expect(rows).ToHaveCountAsync(100);
            await Expect(rows.First).ToContainTextAsync("lock:77"); // The sort covers all locks, not only the visible ones.
            await Expect(rows.First.Locator(".waiting")).ToHaveTextAsync("1");

            await page.Column("Lock").ClickAsync();
            await Expect(rows.Nth(10)).ToContainTextAsync("lock:10"); // Numbers in names are sorted numerically.

            // The second click reverses the order.
            await page.Column("Lock").ClickAsync();
            await Expect(rows.First).ToContainTextAsync("lock:129");
            await Expect(page.Page.GetByRole(AriaRole.Columnheader, new() { Name = "Lock" })).ToHaveAttributeAsync("aria-sort", "descending");
            await Expect(page.Page).ToHaveURLAsync(new Uri(service.Address, "/#/?sort=-name").ToString());

            await page.Button("Show more").ClickAsync();
            await Expect(rows).ToHaveCountAsync(130);
            await Expect(page.Button("Show more")).ToBeHiddenAsync();
        });

        // Force-release the lock, so that the waiting request completes.
        await service.Http.DeleteAsync("/v1/locks/lock:77");
        await waiting;
    }

    [Fact]
    public async Task Search_finds_a_lock_by_any_part_of_its_name_or_by_its_holder()
    {
        await using var service = await DashboardService.StartAnonymousAsync();
        await service.AcquireAsync("Order:0199", owner: "Ann");
        await service.AcquireAsync("order:0200", owner: "worker-3");
        await browser.VisitAsync(service, async page =>
        {
            foreach (var (text, found, hidden) in new[]
            {
                ("0199", "Order:0199", "order:0200"),
                ("WORKER-3", "order:0200", "Order:0199"),
                ("order:01", "Order:0199", "order:0200"),
                (" order:0200 ", "order:0200", "Order:0199"),
            })
            {
                await page.Search.FillAsync(text);
                await Expect(page.Row(hidden)).ToHaveCountAsync(0);
                await Expect(page.Row(found)).ToBeVisibleAsync();
            }

            await page.Search.FillAsync("order:*");
            await Expect(page.Page.GetByText("Wildcards are not supported.")).ToBeVisibleAsync();
        });
    }

    [Fact]
    public async Task Locks_are_grouped_by_the_first_part_of_their_names()
    {
        await using var service = await DashboardService.StartAnonymousAsync();
        foreach (var name in new[] { "order:1", "order:2", "tenant/a/import", "tenant/a/export", "tenant/b/import", "nightly-report" })
            await service.AcquireAsync(name);
        await browser.VisitAsync(service, async page =>
        {
            await page.Page.GetByLabel("Group by prefix").CheckAsync();
            var groups = page.Page.GetByRole(AriaRole.Table, new() { Name = "Groups of held locks" }).Locator("tbody tr");

            // The text of a row joins its cells: the prefix, the number of locks and the number of waiters.
            await Expect(groups).ToHaveTextAsync(["tenant/30", "order:20", "nightly-report10"]);

            await page.Link("tenant/").ClickAsync();
            await Expect(page.Locks.Locator("tbody tr")).ToHaveCountAsync(3);
            await page.Page.GetByLabel("Group by prefix").CheckAsync();
            await Expect(groups).ToHaveTextAsync(["tenant/a/20", "tenant/b/10"]);

            await page.Button("Show all locks, not only those that start with tenant/").ClickAsync();
            await Expect(groups).ToHaveCountAsync(3);
        });
    }

    [Fact]
    public async Task Empty_dashboard_shows_how_to_acquire_a_lock()
    {
        await using var service = await DashboardService.StartAnonymousAsync();
        await browser.VisitAsync(service, async page =>
        {
            await Expect(page.Page.Locator(".command")).ToContainTextAsync($"curl -X POST {new Uri(service.Address, "v1/locks/hello")}");
            await Expect(page.Page.Locator("#memory")).ToContainTextAsync("In memory: locks exist only in this process");
            await service.AcquireAsync("hello", owner: "me", ttl: "2m");
            await Expect(page.Row("hello")).ToContainTextAsync("me");
            await Expect(page.Page.Locator(".command")).ToHaveCountAsync(0);
        });
    }

    [Fact]
    public async Task Live_updates_preserve_the_focus_and_scroll_position()
    {
        await using var service = await DashboardService.StartAnonymousAsync();
        for (var i = 0; i < 60; i++)
            await service.AcquireAsync($"lock:{i}");
        await browser.VisitAsync(service, async page =>
        {
            await page.WaitUntilLiveAsync();
            await page.Link("lock:40").FocusAsync();
            await page.Page.Mouse.WheelAsync(0, 10); // The browser anchors the scroll position after the user scrolls.
            var before = await page.Link("lock:40").BoundingBoxAsync();

            // This lock sorts above the focused one, so its row would push that one down.
            await service.AcquireAsync("lock:0a");
            await Expect(page.Row("lock:0a")).ToHaveCountAsync(1);
            await Expect(page.Link("lock:40")).ToBeFocusedAsync();
            var after = await page.Link("lock:40").BoundingBoxAsync();
            var pixelsMoved = Math.Abs(after!.Y - before!.Y);
            pixelsMoved.ShouldBeLessThanOrEqualTo(12);
        });
    }

    [Fact]
    public async Task Group_list_states_that_it_is_cut_and_can_show_more()
    {
        await using var service = await DashboardService.StartAnonymousAsync();
        for (var number = 0; number < 130; number++)
            await service.AcquireAsync($"tenant{number}:import");
        await browser.VisitAsync(service, async page =>
        {
            await Expect(page.Page.Locator(".summary")).ToContainTextAsync("The first 100 of 130 groups are shown.");

            await page.Button("Show more").ClickAsync();

            await Expect(page.Page.GetByRole(AriaRole.Rowheader)).ToHaveCountAsync(130);
            await Expect(page.Page.Locator(".summary")).Not.ToContainTextAsync("are shown");
        }, "#/?by=group");
    }
}
