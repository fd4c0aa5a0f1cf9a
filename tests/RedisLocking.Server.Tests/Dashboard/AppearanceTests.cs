using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace RedisLocking.Server.Tests.Dashboard;

/// <summary>Tests the dashboard's phone layout, color schemes and reduced motion.</summary>
[Tier.System]
public sealed class AppearanceTests(DashboardBrowser browser)
{
    [Fact]
    public async Task Dashboard_does_not_scroll_horizontally_on_a_phone()
    {
        var longName = new string('n', LockName.MaxBytes);
        await using var service = await DashboardService.StartAnonymousAsync();
        await service.AcquireAsync(longName, owner: new string('o', 90));
        await service.CauseConflictAsync(longName);
        await browser.VisitAsync(service, async page =>
        {
            foreach (var address in new[] { "", DashboardPage.GetLockAddress(longName), "#/contention" })
            {
                await page.OpenAsync(address);

                // The first row is the header, so the second row shows that the data has loaded.
                await Expect(page.Page.GetByRole(AriaRole.Row).Nth(1)).ToBeVisibleAsync();
                await page.WaitUntilLiveAsync();
                (await GetHorizontalOverflowAsync(page)).ShouldBe(0, address);
            }
        }, options: CreatePhoneOptions());
    }

    [Fact]
    public async Task Phone_layout_shows_a_lock_as_a_card_and_keeps_the_table_roles()
    {
        await using var service = await DashboardService.StartAnonymousAsync();
        await service.AcquireAsync("order:42", owner: "job-7");
        await browser.VisitAsync(service, async page =>
        {
            await Expect(page.Row("order:42")).ToHaveCSSAsync("display", "grid");
            await Expect(page.Row("order:42").GetByRole(AriaRole.Cell)).ToHaveCountAsync(4);
        }, options: CreatePhoneOptions());
    }

    [Fact]
    public async Task Sign_in_page_fits_a_phone_screen()
    {
        await using var service = await DashboardService.StartWithKeysAsync();
        await browser.VisitAsync(
            service, async page => (await GetHorizontalOverflowAsync(page)).ShouldBe(0), options: CreatePhoneOptions());
    }

    [Theory]
    [InlineData(ColorScheme.Light, "rgb(244, 246, 248)", "rgb(23, 33, 44)")]
    [InlineData(ColorScheme.Dark, "rgb(16, 21, 27)", "rgb(228, 234, 240)")]
    public async Task Dashboard_uses_the_preferred_color_scheme(ColorScheme scheme, string background, string text)
    {
        await using var service = await DashboardService.StartAnonymousAsync();
        await browser.VisitAsync(service, async page =>
        {
            await Expect(page.Page.Locator("body")).ToHaveCSSAsync("background-color", background);
            await Expect(page.Heading).ToHaveCSSAsync("color", text);
        }, options: new() { ColorScheme = scheme });
    }

    [Theory]
    [InlineData(ReducedMotion.Reduce, "0s")]
    [InlineData(ReducedMotion.NoPreference, "1s")]
    public async Task Dashboard_disables_transitions_when_reduced_motion_is_preferred(ReducedMotion motion, string duration)
    {
        await using var service = await DashboardService.StartAnonymousAsync();
        await service.AcquireAsync("order:42");
        await browser.VisitAsync(service, async page =>
        {
            await Expect(page.Row("order:42")).ToBeVisibleAsync();
            var actualDuration = await page.Page.Locator(".bar").EvaluateAsync<string>("bar => getComputedStyle(bar, '::before').transitionDuration");
            actualDuration.ShouldBe(duration);
        }, options: new() { ReducedMotion = motion });
    }

    private static BrowserNewContextOptions CreatePhoneOptions() => new() { ViewportSize = new() { Width = 320, Height = 700 } };

    private static Task<int> GetHorizontalOverflowAsync(DashboardPage page) =>
        page.Page.Locator("html").EvaluateAsync<int>("html => html.scrollWidth - html.clientWidth");
}
