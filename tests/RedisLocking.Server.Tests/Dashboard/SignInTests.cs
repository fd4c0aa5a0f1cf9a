using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace RedisLocking.Server.Tests.Dashboard;

/// <summary>Tests signing in to the dashboard with an API key.</summary>
[Tier.System]
public sealed class SignInTests(DashboardBrowser browser)
{
    [Fact]
    public async Task Who_has_the_right_key_is_let_in_until_he_signs_out()
    {
        await using var service = await DashboardService.StartWithKeysAsync();
        await service.TakeAsync("order:1");
        await browser.VisitAsync(service, async page =>
        {
            await Expect(page.Heading).ToHaveTextAsync("Sign in");
            await page.SignInAsync("a key that nobody has");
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
    public async Task A_key_may_be_pasted_with_the_word_before_it_and_is_known_in_a_tab_that_a_lock_is_opened_in()
    {
        await using var service = await DashboardService.StartWithKeysAsync();
        await service.TakeAsync("order:1");
        await browser.VisitAsync(service, async page =>
        {
            await page.SignInAsync($" Bearer {DashboardService.ReadKey}");
            await Expect(page.Row("order:1")).ToBeVisibleAsync();

            var other = await page.Page.Context.RunAndWaitForPageAsync(
                () => page.Link("order:1").ClickAsync(new() { Modifiers = [KeyboardModifier.ControlOrMeta] }));
            await Expect(other.GetByRole(AriaRole.Heading, new() { Level = 1 })).ToHaveTextAsync("order:1");
            (await other.EvaluateAsync<bool>("() => window.opener === null")).ShouldBeTrue();
            await Expect(page.Heading).ToHaveTextAsync("Held locks");
        });
    }

    [Fact]
    public async Task A_key_that_may_not_look_is_told_what_it_lacks()
    {
        await using var service = await DashboardService.StartWithKeysAsync();
        await browser.VisitAsync(service, async page =>
        {
            await page.SignInAsync(DashboardService.LockKey);
            await Expect(page.Trouble).ToContainTextAsync("Your API key needs the read scope");
        });
    }
}
