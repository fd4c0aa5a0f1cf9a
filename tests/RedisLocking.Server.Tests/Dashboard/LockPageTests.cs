using System.Net;
using Microsoft.Playwright;
using RedisLocking.TestSupport;
using static Microsoft.Playwright.Assertions;

namespace RedisLocking.Server.Tests.Dashboard;

/// <summary>Tests the lock details page, including force-release.</summary>
[Tier.System]
public sealed class LockPageTests(DashboardBrowser browser)
{
    private const string Name = "order:42";

    [Fact]
    public async Task Lock_page_shows_the_holders_and_history()
    {
        await using var service = await DashboardService.StartAnonymousAsync();
        await service.ReleaseAsync(await service.AcquireAsync(Name, owner: "the first"));
        var lease = await service.AcquireAsync(Name, owner: "the second");
        await browser.VisitAsync(service, async page =>
        {
            await Expect(page.Heading).ToHaveTextAsync(Name);
            await Expect(page.Page).ToHaveTitleAsync("order:42 · RedisLocking");
            await Expect(page.Holders).ToContainTextAsync("the second");
            await Expect(page.State).ToHaveTextAsync("Held; no waiters in other processes.");
            await Expect(page.Events).ToHaveTextAsync(["acquired", "released", "acquired"]);
            await page.WaitUntilLiveAsync();

            await service.ReleaseAsync(lease);
            await Expect(page.State).ToHaveTextAsync("Not held; no waiters.");
            await Expect(page.Events).ToHaveTextAsync(["released", "acquired", "released", "acquired"]);
            await Expect(page.ForceRelease).ToBeHiddenAsync();
        }, DashboardPage.GetLockAddress(Name));
    }

    [Fact]
    public async Task Administrator_force_releases_a_lock_after_confirming_its_holder()
    {
        await using var service = await DashboardService.StartWithKeysAsync();
        var lease = await service.AcquireAsync(Name, owner: "job-7");
        await browser.VisitAsync(service, async page =>
        {
            await page.SignInAsync(DashboardService.AdminKey);
            await page.ForceRelease.ClickAsync();
            await Expect(page.Dialog.GetByRole(AriaRole.Heading)).ToHaveTextAsync("Force-release order:42?");
            await Expect(page.Dialog.GetByRole(AriaRole.Listitem)).ToHaveTextAsync("job-7 (detached)");
            await Expect(page.Dialog).ToContainTextAsync("Their code continues to run.");
            await Expect(page.Dialog.GetByRole(AriaRole.Button, new() { Name = "Cancel" })).ToBeFocusedAsync();

            await page.Dialog.GetByRole(AriaRole.Button, new() { Name = "Force-release" }).ClickAsync();
            await Expect(page.Dialog).ToHaveCountAsync(0);
            await Expect(page.Page.GetByRole(AriaRole.Status)).ToContainTextAsync("Force-released from job-7 (detached). A resource that has seen token ");
            await Expect(page.Events.First).ToHaveTextAsync("force-released");
            await Expect(page.ForceRelease).ToBeHiddenAsync();
        }, DashboardPage.GetLockAddress(Name));
        (await service.Http.GetAsync(lease)).Status.ShouldBe(HttpStatusCode.Gone);
    }

    [Fact]
    public async Task Escape_cancels_the_force_release_dialog()
    {
        await using var service = await DashboardService.StartAnonymousAsync();
        var lease = await service.AcquireAsync(Name, owner: "job-7");
        await browser.VisitAsync(service, async page =>
        {
            await page.ForceRelease.ClickAsync();
            await page.Page.Keyboard.PressAsync("Escape");
            await Expect(page.Dialog).ToHaveCountAsync(0);
            await Expect(page.ForceRelease).ToBeFocusedAsync();
        }, DashboardPage.GetLockAddress(Name));
        (await service.Http.GetAsync(lease)).Status.ShouldBe(HttpStatusCode.OK);
    }

    [Fact]
    public async Task Force_release_that_arrives_after_a_change_of_holder_releases_nothing_and_closes_the_dialog()
    {
        await using var service = await DashboardService.StartAnonymousAsync();
        var lease = await service.AcquireAsync(Name, owner: "job-7");
        await browser.VisitAsync(service, async page =>
        {
            var delayed = new TaskCompletionSource<IRoute>(TaskCreationOptions.RunContinuationsAsynchronously);
            await page.Page.RouteAsync(url => url.Contains("?lease=", StringComparison.Ordinal), route => delayed.SetResult(route));
            await page.ForceRelease.ClickAsync();
            await page.Button("Force-release").ClickAsync();
            var request = await delayed.Task.WithTestTimeout();

            await service.ReleaseAsync(lease);
            await service.AcquireAsync(Name, owner: "job-8");
            await Expect(page.Dialog.GetByRole(AriaRole.Alert)).ToContainTextAsync("The listed holders no longer hold the lock.");
            await Expect(page.Button("Force-release")).ToBeDisabledAsync();
            await request.ContinueAsync();

            await Expect(page.Dialog).ToHaveCountAsync(0);
            await Expect(page.Page.GetByRole(AriaRole.Status))
                .ToHaveTextAsync("The holder that you confirmed no longer holds the lock. Nothing was released.");
            await Expect(page.Holders).ToContainTextAsync("job-8");
        }, DashboardPage.GetLockAddress(Name));
    }

    [Fact]
    public async Task Waiter_count_agrees_with_the_rows_when_readers_wait_behind_writers()
    {
        await using var redis = await RedisServer.StartAsync();
        await using var service = await DashboardService.StartAnonymousAsync(redis);
        await service.AcquireAsync(Name, mode: "write");
        await browser.VisitAsync(service, async page =>
        {
            List<WaitingRequest> requests = [];
            for (var count = 1; count <= 22; count++)
                requests.Add(await service.StartWaitingAsync(Name, $"client-{count}", count, mode: count <= 2 ? "write" : "read"));

            await Expect(page.State).ToHaveTextAsync("Held; 22 waiters.");
            await Expect(page.Page.GetByRole(AriaRole.Table, new() { Name = "Waiters in queue order" }).GetByRole(AriaRole.Rowheader)).ToHaveCountAsync(22);
            await page.Link("Contention").ClickAsync();
            await Expect(page.Page.Locator("td[data-label=Waiting]")).ToHaveTextAsync("22");
            await Expect(page.Page.Locator("td[data-label=Acquired]")).ToHaveTextAsync("1");
            (await service.Http.GetAsync("/v1/locks")).Json.GetProperty("locks")[0].GetProperty("waiters").GetInt32().ShouldBe(22);

            foreach (var request in requests)
                await request.DisposeAsync();
        }, DashboardPage.GetLockAddress(Name));
    }

    [Fact]
    public async Task Age_is_labeled_as_including_the_wait_only_for_a_lease_of_a_process()
    {
        await using var redis = await RedisServer.StartAsync();
        await using var service = await DashboardService.StartAnonymousAsync(redis);
        var first = await service.AcquireAsync(Name);
        var waiting = service.Locks.Mutex(Name).AcquireAsync(TimeSpan.FromMinutes(5)).AsTask();
        await browser.VisitAsync(service, async page =>
        {
            var age = page.Page.Locator("td[data-label=Age]");
            await Expect(page.State).ToHaveTextAsync("Held; 1 waiter.");
            (await age.InnerTextAsync()).ShouldNotContain("wait");

            await service.ReleaseAsync(first);
            await using var lease = await waiting.WithTestTimeout();

            await Expect(age).ToContainTextAsync("incl. wait");
            await page.Link("Held locks").ClickAsync();
            await Expect(page.Row(Name)).ToContainTextAsync("incl. wait");
        }, DashboardPage.GetLockAddress(Name));
    }

    [Fact]
    public async Task History_shows_who_force_released_a_lock_and_its_previous_holder()
    {
        await using var service = await DashboardService.StartWithKeysAsync();
        await service.AcquireAsync(Name, owner: "job-7");
        (await service.Http.DeleteAsync($"/v1/locks/{Name}")).Status.ShouldBe(HttpStatusCode.OK);
        await browser.VisitAsync(service, async page =>
        {
            await page.SignInAsync(DashboardService.ReadKey);
            var row = page.Page.GetByRole(AriaRole.Row).Filter(new() { HasText = "force-released by operators" });
            await Expect(row).ToContainTextAsync("job-7");
        }, DashboardPage.GetLockAddress(Name));
    }

    [Fact]
    public async Task Long_lock_name_is_truncated_until_expanded()
    {
        var name = new string('n', LockName.MaxBytes);
        await using var service = await DashboardService.StartAnonymousAsync();
        await service.AcquireAsync(name);
        await browser.VisitAsync(service, async page =>
        {
            (await page.Row(name).BoundingBoxAsync())!.Height.ShouldBeLessThan(80);
            await page.Link(name).ClickAsync();
            await Expect(page.ForceRelease).ToBeInViewportAsync();
            var truncatedHeight = (await page.Heading.BoundingBoxAsync())!.Height;
            await page.Button("Show the whole name").ClickAsync();
            await Expect(page.Heading).ToBeFocusedAsync();
            (await page.Heading.BoundingBoxAsync())!.Height.ShouldBeGreaterThan(2 * truncatedHeight);
        });
    }

    [Fact]
    public async Task Force_release_button_is_hidden_for_a_read_only_key()
    {
        await using var service = await DashboardService.StartWithKeysAsync();
        await service.AcquireAsync(Name, owner: "job-7");
        await browser.VisitAsync(service, async page =>
        {
            await page.SignInAsync(DashboardService.ReadKey);
            await Expect(page.Holders).ToContainTextAsync("job-7");
            await Expect(page.ForceRelease).ToHaveCountAsync(0);
        }, DashboardPage.GetLockAddress(Name));
    }

    [Fact]
    public async Task Lock_page_lists_each_reader_with_its_process()
    {
        await using var service = await DashboardService.StartAnonymousAsync();
        await using var labeledReader = await service.Locks.ReadLock(Name, new LeaseOptions { Owner = "reader-1" }).AcquireAsync(TimeSpan.Zero);
        await using var unlabeledReader = await service.Locks.ReadLock(Name).AcquireAsync(TimeSpan.Zero);
        await browser.VisitAsync(service, async page =>
        {
            await Expect(page.State).ToHaveTextAsync("Held by 2; no waiters in other processes.");
            await Expect(page.Holders.Locator("tbody tr")).ToHaveCountAsync(2);
            await Expect(page.Holders).ToContainTextAsync($"{Environment.MachineName} · process {Environment.ProcessId}");
            await Expect(page.Holders).ToContainTextAsync("no label");
            await Expect(page.Holders.GetByText("read", new() { Exact = true })).ToHaveCountAsync(2);
        }, DashboardPage.GetLockAddress(Name));
    }

    [Fact]
    public async Task Waiter_that_disconnects_is_not_listed_and_the_others_keep_their_wait_times()
    {
        await using var redis = await RedisServer.StartAsync();
        await using var service = await DashboardService.StartAnonymousAsync(redis);
        var lease = await service.AcquireAsync(Name, owner: "holder");
        await using var first = await service.StartWaitingAsync(Name, "first", expectedWaiters: 1);
        await using var second = await service.StartWaitingAsync(Name, "second", expectedWaiters: 2);
        await using var third = await service.StartWaitingAsync(Name, "third", expectedWaiters: 3);
        var startTimes = await GetStartTimesAsync();
        await browser.VisitAsync(service, async page =>
        {
            var waiters = page.Page.GetByRole(AriaRole.Table, new() { Name = "Waiters in queue order" }).GetByRole(AriaRole.Rowheader);
            await Expect(waiters).ToHaveTextAsync(["first", "second", "third"]);

            await first.DisconnectAsync();
            await Expect(waiters).ToHaveTextAsync(["second", "third"]);
            (await GetStartTimesAsync()).ShouldBe(startTimes[1..]);

            await service.ReleaseAsync(lease);
            await Expect(waiters).ToHaveTextAsync(["third"]);
            await Expect(page.Events).ToHaveTextAsync(["handed off", "released", "acquired"]);
            (await GetStartTimesAsync()).ShouldBe(startTimes[2..]);
        }, DashboardPage.GetLockAddress(Name));

        async Task<DateTimeOffset[]> GetStartTimesAsync()
        {
            var response = await service.Http.GetAsync($"/v1/locks/{Name}");
            return [.. response.Json.GetProperty("queue").EnumerateArray().Select(waiter => waiter.GetProperty("since").GetDateTimeOffset())];
        }
    }

    [Fact]
    public async Task Lock_page_shows_the_lock_type_only_while_the_lock_is_held()
    {
        await using var service = await DashboardService.StartAnonymousAsync();
        var lease = await service.AcquireAsync(Name, permits: 3);
        await browser.VisitAsync(service, async page =>
        {
            await Expect(page.Page.Locator(".summary")).ToContainTextAsync("Semaphore. Read at");

            await service.ReleaseAsync(lease);

            await Expect(page.State).ToHaveTextAsync("Not held; no waiters.");
            (await page.Page.Locator(".summary").InnerTextAsync()).ShouldStartWith("Read at");
        }, DashboardPage.GetLockAddress(Name));
    }

    [Fact]
    public async Task Owner_columns_are_readable_in_a_narrow_window()
    {
        await using var service = await DashboardService.StartAnonymousAsync();
        await service.AcquireAsync(Name, owner: "worker-7");
        await browser.VisitAsync(service, async page =>
        {
            var headers = page.Page.GetByRole(AriaRole.Columnheader, new() { Name = "Owner" });
            await Expect(headers).ToHaveCountAsync(2);
            int[] windowWidths = [710, 1_100, 900, 768];
            foreach (var width in windowWidths)
            {
                await page.Page.SetViewportSizeAsync(width, 900);
                var widths = await headers.EvaluateAllAsync<int[]>("headers => headers.map(header => header.offsetWidth)");
                widths.ShouldAllBe(headerWidth => headerWidth >= 100, $"The window is {width} pixels wide.");
            }
        }, DashboardPage.GetLockAddress(Name));
    }
}
