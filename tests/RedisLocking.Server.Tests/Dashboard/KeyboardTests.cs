using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace RedisLocking.Server.Tests.Dashboard;

/// <summary>Tests the dashboard's keyboard and screen reader support.</summary>
[Tier.System]
public sealed class KeyboardTests(DashboardBrowser browser)
{
    private static readonly string[] SortableColumns = ["Lock", "Holder", "Age", "Waiting"];

    [Fact]
    public async Task Lock_can_be_found_and_force_released_with_the_keyboard()
    {
        await using var service = await DashboardService.StartAnonymousAsync();
        await service.AcquireAsync("order:42", owner: "job-7");
        await service.AcquireAsync("user:1");
        await browser.VisitAsync(service, async page =>
        {
            var keyboard = page.Page.Keyboard;
            await Expect(page.Row("user:1")).ToBeVisibleAsync();
            await keyboard.PressAsync("Tab");
            await Expect(page.Link("Skip to the content")).ToBeFocusedAsync();
            await Expect(page.Link("Skip to the content")).ToBeInViewportAsync();
            await keyboard.PressAsync("Enter");
            await keyboard.PressAsync("Tab");
            await Expect(page.Search).ToBeFocusedAsync();
            await keyboard.TypeAsync("order");
            await Expect(page.Row("user:1")).ToHaveCountAsync(0);

            await keyboard.PressAsync("Tab");
            await Expect(page.Page.GetByLabel("Group by prefix")).ToBeFocusedAsync();
            foreach (var column in SortableColumns)
            {
                await keyboard.PressAsync("Tab");
                await Expect(page.Column(column)).ToBeFocusedAsync();
            }

            await keyboard.PressAsync("Tab");
            await Expect(page.Link("order:42")).ToBeFocusedAsync();
            await Expect(page.Link("order:42")).ToHaveCSSAsync("outline-style", "solid");
            await keyboard.PressAsync("Enter");
            await Expect(page.Heading).ToBeFocusedAsync();
            await Expect(page.ForceRelease).ToBeVisibleAsync();

            await keyboard.PressAsync("Tab");
            await Expect(page.ForceRelease).ToBeFocusedAsync();
            await keyboard.PressAsync("Enter");
            await Expect(page.Dialog.GetByRole(AriaRole.Button, new() { Name = "Cancel" })).ToBeFocusedAsync();

            // Move from Cancel to the confirmation button, and press it.
            await keyboard.PressAsync("Tab");
            await keyboard.PressAsync("Enter");
            await Expect(page.Page.GetByRole(AriaRole.Status)).ToBeFocusedAsync();
            await Expect(page.Page.GetByRole(AriaRole.Status)).ToContainTextAsync("Force-released from job-7");
        });
    }

    [Fact]
    public async Task Dashboard_elements_have_accessible_names_and_roles()
    {
        await using var service = await DashboardService.StartAnonymousAsync();
        await service.AcquireAsync("order:42", owner: "job-7");
        await browser.VisitAsync(service, async page =>
        {
            await Expect(page.Page.GetByRole(AriaRole.Navigation, new() { Name = "Pages" })).ToBeVisibleAsync();
            await Expect(page.Page.GetByRole(AriaRole.Main)).ToBeVisibleAsync();
            await Expect(page.Page.GetByRole(AriaRole.Search)).ToBeVisibleAsync();
            await Expect(page.Link("Held locks")).ToHaveAttributeAsync("aria-current", "page");
            await Expect(page.Locks.GetByRole(AriaRole.Columnheader)).ToHaveTextAsync(["Lock", "Holder", "Age", "Expires in", "Waiting"]);
            await Expect(page.Locks.GetByRole(AriaRole.Rowheader)).ToHaveTextAsync("order:42");

            await page.WaitUntilLiveAsync();
            await service.AcquireAsync("order:43");
            await Expect(page.Page.Locator("#announcement")).ToHaveTextAsync("2 locks held, 0 waiters.");
        });
    }
}
