using Microsoft.Playwright;
using RedisLocking.Server.Tests.Hosting;
using static Microsoft.Playwright.Assertions;

namespace RedisLocking.Server.Tests.Dashboard;

/// <summary>Tests the dashboard page that lists waiting callers.</summary>
[Tier.System]
public sealed class WaitsPageTests(DashboardBrowser browser)
{
    [Fact]
    public async Task Waits_page_shows_a_wait_and_preserves_the_focus_during_updates()
    {
        await using var service = await DashboardService.StartAnonymousAsync();
        await service.AcquireAsync("order:42", owner: "job-7");
        await browser.VisitAsync(service, async page =>
        {
            await page.Link("Waits").ClickAsync();
            await Expect(page.Link("Waits")).ToHaveAttributeAsync("aria-current", "page");
            await using (new WaitingCaller(service.Locks, "customer:7", "order:42"))
            {
                var cells = page.Page.Locator("tbody tr > *");
                await Expect(cells).ToContainTextAsync(["checkout", "customer:7", "order:42", "job-7"]);
                await Expect(page.Link("order:42")).ToHaveAttributeAsync("href", DashboardPage.GetLockAddress("order:42"));
                await page.Link("order:42").FocusAsync();

                // The last cell shows the elapsed time, so a change of its text shows that the table was updated.
                var elapsedTime = await cells.Last.InnerTextAsync();
                await Expect(cells.Last).Not.ToHaveTextAsync(elapsedTime);
                await Expect(page.Link("order:42")).ToBeFocusedAsync();
            }

            await Expect(page.Page.GetByText("No caller of the .NET library waits")).ToBeVisibleAsync();
            await Expect(page.Page.GetByText("This page doesn't cover clients of the service, or their deadlocks")).ToBeVisibleAsync();
        });
    }

    [Fact]
    public async Task Waits_page_escapes_markup_and_fits_a_phone_screen()
    {
        const string markup = "<img src=x>";
        var name = markup.PadRight(LockName.MaxBytes, 'n');
        await using var service = await DashboardService.StartAnonymousAsync();
        await service.AcquireAsync(name, owner: markup.PadRight(90, 'o'));
        await using var caller = new WaitingCaller(service.Locks, markup + "\u202E", name, owner: markup);
        await browser.VisitAsync(service, async page =>
        {
            await Expect(page.Page.GetByRole(AriaRole.Rowheader)).ToContainTextAsync(markup);
            await Expect(page.Page.GetByRole(AriaRole.Cell)).ToContainTextAsync([markup + @"\u{202e}", name, markup]);
            await Expect(page.Page.Locator("main img")).ToHaveCountAsync(0);
            (await page.Page.Locator("html").EvaluateAsync<int>("html => html.scrollWidth - html.clientWidth")).ShouldBe(0);
        }, "#/waits", new() { ViewportSize = new() { Width = 320, Height = 700 } });
    }
}
