using System.Net;
using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace RedisLocking.Server.Tests.Dashboard;

/// <summary>Tests the lock details page, including force-release.</summary>
[Tier.System]
public sealed class LockPageTests(DashboardBrowser browser)
{
    private const string Name = "order:42";

    [Fact]
    public async Task The_page_says_who_holds_the_lock_and_what_happened_to_it()
    {
        await using var service = await DashboardService.StartOpenAsync();
        await service.ReleaseAsync(await service.TakeAsync(Name, owner: "the first"));
        var lease = await service.TakeAsync(Name, owner: "the second");
        await browser.VisitAsync(service, async page =>
        {
            await Expect(page.Heading).ToHaveTextAsync(Name);
            await Expect(page.Page).ToHaveTitleAsync("order:42 · RedisLocking");
            await Expect(page.Holders).ToContainTextAsync("the second");
            await Expect(page.State).ToHaveTextAsync("Held; no waiters.");
            await Expect(page.Events).ToHaveTextAsync(["acquired", "released", "acquired"]);
            await page.UntilLiveAsync();

            await service.ReleaseAsync(lease);
            await Expect(page.State).ToHaveTextAsync("Not held; no waiters.");
            await Expect(page.Events).ToHaveTextAsync(["released", "acquired", "released", "acquired"]);
            await Expect(page.ForceRelease).ToBeHiddenAsync();
        }, DashboardPage.AddressOf(Name));
    }

    [Fact]
    public async Task An_administrator_takes_a_lock_away_after_a_question_that_names_its_holder()
    {
        await using var service = await DashboardService.StartWithKeysAsync();
        var lease = await service.TakeAsync(Name, owner: "job-7");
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
        }, DashboardPage.AddressOf(Name));
        (await service.Http.GetAsync(lease)).Status.ShouldBe(HttpStatusCode.Gone);
    }

    [Fact]
    public async Task Escape_takes_nothing_away()
    {
        await using var service = await DashboardService.StartOpenAsync();
        var lease = await service.TakeAsync(Name, owner: "job-7");
        await browser.VisitAsync(service, async page =>
        {
            await page.ForceRelease.ClickAsync();
            await page.Page.Keyboard.PressAsync("Escape");
            await Expect(page.Dialog).ToHaveCountAsync(0);
            await Expect(page.ForceRelease).ToBeFocusedAsync();
        }, DashboardPage.AddressOf(Name));
        (await service.Http.GetAsync(lease)).Status.ShouldBe(HttpStatusCode.OK);
    }

    [Fact]
    public async Task Who_is_about_to_take_a_lock_away_is_told_that_another_holds_it_now()
    {
        await using var service = await DashboardService.StartOpenAsync();
        var lease = await service.TakeAsync(Name, owner: "job-7");
        await browser.VisitAsync(service, async page =>
        {
            await page.UntilLiveAsync();
            await page.ForceRelease.ClickAsync();
            await Expect(page.Dialog.GetByRole(AriaRole.Listitem)).ToHaveTextAsync("job-7 (detached)");
            await page.Dialog.GetByRole(AriaRole.Button, new() { Name = "Force-release" }).FocusAsync();

            await service.ReleaseAsync(lease);
            await service.TakeAsync(Name, owner: "job-8");
            await Expect(page.Dialog.GetByRole(AriaRole.Listitem)).ToHaveTextAsync("job-8 (detached)");
            await Expect(page.Dialog.GetByRole(AriaRole.Alert)).ToContainTextAsync("The holders have changed.");
            await Expect(page.Dialog.GetByRole(AriaRole.Button, new() { Name = "Cancel" })).ToBeFocusedAsync();
        }, DashboardPage.AddressOf(Name));
    }

    [Fact]
    public async Task The_history_says_who_took_a_lock_away_and_from_whom()
    {
        await using var service = await DashboardService.StartWithKeysAsync();
        await service.TakeAsync(Name, owner: "job-7");
        (await service.Http.DeleteAsync($"/v1/locks/{Name}")).Status.ShouldBe(HttpStatusCode.OK);
        await browser.VisitAsync(service, async page =>
        {
            await page.SignInAsync(DashboardService.ReadKey);
            var row = page.Page.GetByRole(AriaRole.Row).Filter(new() { HasText = "force-released by operators" });
            await Expect(row).ToContainTextAsync("job-7");
        }, DashboardPage.AddressOf(Name));
    }

    [Fact]
    public async Task A_long_name_takes_two_lines_until_its_reader_wants_all_of_it()
    {
        var name = new string('n', LockName.MaxBytes);
        await using var service = await DashboardService.StartOpenAsync();
        await service.TakeAsync(name);
        await browser.VisitAsync(service, async page =>
        {
            (await page.Row(name).BoundingBoxAsync())!.Height.ShouldBeLessThan(80);
            await page.Link(name).ClickAsync();
            await Expect(page.ForceRelease).ToBeInViewportAsync();
            var before = (await page.Heading.BoundingBoxAsync())!.Height;
            await page.Button("Show the whole name").ClickAsync();
            await Expect(page.Heading).ToBeFocusedAsync();
            (await page.Heading.BoundingBoxAsync())!.Height.ShouldBeGreaterThan(2 * before);
        });
    }

    [Fact]
    public async Task Who_may_only_look_is_not_offered_to_take_a_lock_away()
    {
        await using var service = await DashboardService.StartWithKeysAsync();
        await service.TakeAsync(Name, owner: "job-7");
        await browser.VisitAsync(service, async page =>
        {
            await page.SignInAsync(DashboardService.ReadKey);
            await Expect(page.Holders).ToContainTextAsync("job-7");
            await Expect(page.ForceRelease).ToHaveCountAsync(0);
        }, DashboardPage.AddressOf(Name));
    }

    [Fact]
    public async Task Readers_and_processes_are_told_apart()
    {
        await using var service = await DashboardService.StartOpenAsync();
        await using var one = await service.Locks.ReadLock(Name, new LeaseOptions { Owner = "reader-1" }).AcquireAsync(TimeSpan.Zero);
        await using var other = await service.Locks.ReadLock(Name).AcquireAsync(TimeSpan.Zero);
        await browser.VisitAsync(service, async page =>
        {
            await Expect(page.State).ToHaveTextAsync("Held by 2; no waiters.");
            await Expect(page.Holders.Locator("tbody tr")).ToHaveCountAsync(2);
            await Expect(page.Holders).ToContainTextAsync($"{Environment.MachineName} · process {Environment.ProcessId}");
            await Expect(page.Holders).ToContainTextAsync("no label");
            await Expect(page.Holders.GetByText("read", new() { Exact = true })).ToHaveCountAsync(2);
        }, DashboardPage.AddressOf(Name));
    }
}
