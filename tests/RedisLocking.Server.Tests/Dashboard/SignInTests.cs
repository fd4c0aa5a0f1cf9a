using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace RedisLocking.Server.Tests.Dashboard;

/// <summary>Tests signing in to the dashboard with an API key.</summary>
[Tier.System]
public sealed class SignInTests(DashboardBrowser browser)
{
    [Fact]
    public async Task Valid_key_stays_signed_in_until_sign_out()
    {
        await using var service = await DashboardService.StartWithKeysAsync();
        await service.AcquireAsync("order:1");
        await browser.VisitAsync(service, async page =>
        {
            await Expect(page.Heading).ToHaveTextAsync("Sign in");
            await page.SignInAsync("a key with spaces");
            await Expect(page.Page.GetByRole(AriaRole.Alert)).ToHaveTextAsync("The API key is not valid.");
            await page.SignInAsync("no-such-key");
            await Expect(page.Page.GetByRole(AriaRole.Alert)).ToHaveTextAsync("The API key is not valid.");

            await page.SignInAsync(DashboardService.ReadKey);
            await Expect(page.Row("order:1")).ToBeVisibleAsync();
            await Expect(page.Page.GetByRole(AriaRole.Banner)).ToContainTextAsync("wallboard (read)");
            page.Page.Url.ShouldNotContain(DashboardService.ReadKey);

            await page.Page.ReloadAsync();
            await Expect(page.Row("order:1")).ToBeVisibleAsync();

            await page.Button("Sign out").ClickAsync();
            await Expect(page.Heading).ToHaveTextAsync("Sign in");
            await Expect(page.Locks).ToHaveCountAsync(0);
            await page.Page.ReloadAsync();
            await Expect(page.Heading).ToHaveTextAsync("Sign in");
        });
    }

    [Fact]
    public async Task Key_with_a_Bearer_prefix_is_accepted_and_shared_with_a_new_tab()
    {
        await using var service = await DashboardService.StartWithKeysAsync();
        await service.AcquireAsync("order:1");
        await browser.VisitAsync(service, async page =>
        {
            await page.SignInAsync($" Bearer {DashboardService.ReadKey}");
            await Expect(page.Row("order:1")).ToBeVisibleAsync();

            var newTab = await page.Page.Context.RunAndWaitForPageAsync(
                () => page.Link("order:1").ClickAsync(new() { Modifiers = [KeyboardModifier.ControlOrMeta] }));
            await Expect(newTab.GetByRole(AriaRole.Heading, new() { Level = 1 })).ToHaveTextAsync("order:1");
            (await newTab.EvaluateAsync<bool>("() => window.opener === null")).ShouldBeTrue();
            await Expect(page.Heading).ToHaveTextAsync("Held locks");
        });
    }

    [Fact]
    public async Task Key_without_the_read_scope_shows_an_error()
    {
        await using var service = await DashboardService.StartWithKeysAsync();
        await browser.VisitAsync(service, async page =>
        {
            await page.SignInAsync(DashboardService.LockKey);
            await Expect(page.ErrorBanner).ToContainTextAsync("Your API key needs the read scope");
        });
    }
}
