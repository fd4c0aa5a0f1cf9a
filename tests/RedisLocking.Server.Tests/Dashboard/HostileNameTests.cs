using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace RedisLocking.Server.Tests.Dashboard;

/// <summary>Tests how the dashboard displays untrusted lock names and owner labels.</summary>
[Tier.System]
public sealed class HostileNameTests(DashboardBrowser browser)
{
    private const string Markup = "<img src=x onerror=alert(1)>";

    private static readonly Dictionary<string, string> DisplayNames = new()
    {
        ["a/b?c=d#e%2Ff&g"] = "a/b?c=d#e%2Ff&g",
        ["tenant/éclair/🦊"] = "tenant/éclair/🦊",
        ["👩‍💻"] = "👩‍💻",
        ["gpj.\u202Eexe"] = @"gpj.\u{202e}exe",
        ["two\nlines\t"] = @"two\u{a}lines\u{9}",
        [" spaces "] = @"\u{20}spaces\u{20}",
        ["a\u200Bb\u00A0c"] = @"a\u{200b}b\u{a0}c",
    };

    [Fact]
    public async Task Markup_in_names_and_labels_is_displayed_as_text()
    {
        await using var service = await DashboardService.StartAnonymousAsync();
        await service.AcquireAsync(Markup, owner: "<script>alert(2)</script>");
        await service.CauseConflictAsync(Markup);
        await browser.VisitAsync(service, async page =>
        {
            await Expect(page.Row(Markup)).ToContainTextAsync("<script>alert(2)</script>");
            await page.Link(Markup).ClickAsync();
            await Expect(page.Heading).ToHaveTextAsync(Markup);
            await Expect(page.Holders).ToContainTextAsync("<script>alert(2)</script>");
            await page.ForceRelease.ClickAsync();
            await Expect(page.Dialog).ToContainTextAsync(Markup);
            await page.Page.Keyboard.PressAsync("Escape");
            await page.Link("Contention").ClickAsync();
            await Expect(page.Link(Markup)).ToBeVisibleAsync();
            await Expect(page.Page.Locator("main img, main script")).ToHaveCountAsync(0);
        });
    }

    [Fact]
    public async Task Locks_with_special_characters_can_be_displayed_and_opened()
    {
        await using var service = await DashboardService.StartAnonymousAsync();
        foreach (var name in DisplayNames.Keys)
            await service.AcquireAsync(name);
        await browser.VisitAsync(service, async page =>
        {
            await Expect(page.Locks.GetByRole(AriaRole.Link)).ToHaveCountAsync(DisplayNames.Count);
            (await page.Locks.GetByRole(AriaRole.Link).AllTextContentsAsync()).ShouldBe(DisplayNames.Values, ignoreOrder: true);

            // Open each lock and force-release it, which removes it from the list.
            for (var left = DisplayNames.Count; left > 0; left--)
            {
                await page.Locks.GetByRole(AriaRole.Link).First.ClickAsync();
                await Expect(page.State).ToHaveTextAsync("Held; no waiters in other processes.");
                DisplayNames.Values.ShouldContain(await page.Heading.TextContentAsync());
                await page.ForceRelease.ClickAsync();
                await page.Dialog.GetByRole(AriaRole.Button, new() { Name = "Force-release" }).ClickAsync();
                await Expect(page.State).ToHaveTextAsync("Not held; no waiters.");
                await page.Link("Held locks").ClickAsync();
                await Expect(page.Locks.GetByRole(AriaRole.Link)).ToHaveCountAsync(left - 1);
            }
        });
    }

    [Fact]
    public async Task Lock_named_as_a_dot_segment_is_listed_and_shows_an_error_when_opened()
    {
        await using var service = await DashboardService.StartAnonymousAsync();
        await using var lease = await service.Locks.Mutex("..").AcquireAsync(TimeSpan.Zero);
        await browser.VisitAsync(service, async page =>
        {
            await page.Link("..").ClickAsync();
            await Expect(page.ErrorBanner).ToContainTextAsync("The name \"..\" cannot be part of a URL.");
        });
    }
}
