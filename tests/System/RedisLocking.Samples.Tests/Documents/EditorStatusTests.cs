using System.Text.RegularExpressions;
using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace RedisLocking.Samples.Tests.Documents;

/// <summary>Tests that the document page reports its true state, and never discards text without asking.</summary>
[Collection(nameof(RealHeartbeats))]
[Extended]
public sealed partial class EditorStatusTests(EditorSite site) : IClassFixture<EditorSite>
{
    private const string Unsaved = "You have unsaved changes.";

    [Fact]
    public async Task Save_that_is_clicked_during_another_save_runs_and_the_status_follows_the_text()
    {
        var document = await site.Database.AddAsync("some text");
        await using var ann = await StartEditAsync(document, "first");
        var gate = await ann.DelaySavesAsync();

        await ann.ClickAsync("Save");
        await Expect(ann.EditorStatus).ToHaveTextAsync("Saving…");
        await ann.Draft.FillAsync("second");
        await ann.ClickAsync("Save");
        gate.SetResult();

        await Expect(ann.EditorStatus).ToHaveTextAsync("Saved.");
        (await site.Database.ReadTextAsync(document)).ShouldBe("second");
        await ann.Draft.FillAsync("third");
        await Expect(ann.EditorStatus).ToHaveTextAsync(Unsaved);
    }

    [Fact]
    public async Task Text_that_is_typed_during_Save_and_close_keeps_the_editor_open()
    {
        var document = await site.Database.AddAsync("some text");
        await using var ann = await StartEditAsync(document, "first");
        var gate = await ann.DelaySavesAsync();

        await ann.ClickAsync("Save and close");
        await ann.Draft.FillAsync("second");
        gate.SetResult();

        await Expect(ann.EditorStatus).ToHaveTextAsync(Unsaved);
        await Expect(ann.Draft).ToHaveValueAsync("second");
        (await site.Database.ReadTextAsync(document)).ShouldBe("first");
        await ann.CloseAsync("Save and close");
        (await site.Database.ReadTextAsync(document)).ShouldBe("second");
    }

    [Fact]
    public async Task Save_and_close_can_be_retried_after_its_response_is_lost()
    {
        var document = await site.Database.AddAsync("some text");
        await using var ann = await StartEditAsync(document, "first");
        await ann.InterceptSavesAsync(async route =>
        {
            await route.FetchAsync();
            await route.AbortAsync();
        });

        await ann.ClickAsync("Save and close");
        await Expect(ann.Banner).ToContainTextAsync("the result is unknown");
        await ann.Draft.FillAsync("some text"); // The database no longer has the original text.
        await Expect(ann.EditorStatus).ToHaveTextAsync(Unsaved);
        await ann.Page.UnrouteAllAsync();
        await ann.CloseAsync("Save and close");

        await Expect(ann.Banner).ToBeEmptyAsync();
        (await site.Database.ReadTextAsync(document)).ShouldBe("some text");
    }

    [Fact]
    public async Task Text_that_is_too_long_is_kept_and_its_save_is_rejected_with_the_limit()
    {
        var document = await site.Database.AddAsync("some text");
        await using var ann = await StartEditAsync(document, "");
        var text = new string('x', 100_001);

        await ann.Page.Keyboard.InsertTextAsync(text);

        (await ann.SaveAsync()).ShouldBe(400);
        await Expect(ann.Banner).ToContainTextAsync("The text must have at most");
        await Expect(ann.EditorStatus).ToHaveTextAsync(Unsaved);
        (await ann.Draft.InputValueAsync()).Length.ShouldBe(text.Length);
    }

    [Fact]
    public async Task Signing_out_asks_about_unsaved_text_and_releases_the_document()
    {
        var document = await site.Database.AddAsync("some text");
        await using var ann = await StartEditAsync(document, "first");

        await ann.RespondToDialogAsync(() => ann.ClickAsync("Sign out"), accept: false);
        await Expect(ann.Draft).ToHaveValueAsync("first");
        (await IsFreeAsync(ann, document)).ShouldBeFalse();

        await ann.RespondToDialogAsync(() => ann.ClickAsync("Sign out"), accept: true);
        await Expect(ann.FindButton("Sign in")).ToBeVisibleAsync();
        (await IsFreeAsync(ann, document)).ShouldBeTrue();
    }

    [Fact]
    public async Task Signing_out_in_another_tab_releases_the_document_and_keeps_the_text()
    {
        var document = await site.Database.AddAsync("some text");
        await using var ann = await StartEditAsync(document, "first");
        var tab = await ann.OpenListTabAsync();

        await tab.GetByRole(AriaRole.Button, new() { Name = "Sign out" }).ClickAsync();

        await Expect(tab.GetByLabel("Your name")).ToBeVisibleAsync();
        (await IsFreeAsync(ann, document)).ShouldBeTrue();
        await Expect(ann.Banner).ToContainTextAsync("because you were signed out");
        await ann.Page.GetByLabel("Your name").FillAsync("ann");
        await ann.ClickAsync("Sign in");
        await Expect(ann.FindButton("Sign out")).ToBeVisibleAsync();
        await Expect(ann.Banner).ToHaveTextAsync(
            "You are no longer editing this document, because you were signed out. What you typed is still on this page.");
        await Expect(ann.FindButton("Save")).ToBeHiddenAsync();
        await ann.ClickAsync("Edit again");
        await Expect(ann.KeptText).ToHaveTextAsync("first");
    }

    [Fact]
    public async Task Retry_after_a_lost_response_to_Edit_shows_how_long_to_wait()
    {
        var document = await site.Database.AddAsync("some text");
        await using var ann = await site.OpenAsync(site.A, "ann", document);
        await ann.Page.RouteAsync("**/edit", async route =>
        {
            await route.FetchAsync();
            await route.AbortAsync();
        });
        await ann.ClickAsync("Edit");
        await Expect(ann.Banner).ToContainTextAsync("Try again in a moment.");
        await ann.Page.UnrouteAllAsync();

        await ann.ClickAsync("Edit");

        await Expect(ann.Banner).ToContainTextAsync(ExpirationAdvice());
        await Expect(ann.Banner).ToContainTextAsync(ShortExpirationAdvice());
        await Expect(ann.Banner).ToBeEmptyAsync(); // The first edit has expired.
        await ann.EditAsync();
    }

    [Fact]
    public async Task Longest_user_name_fits_a_phone_screen()
    {
        var name = new string('W', 60);
        var document = await site.Database.AddAsync("some text");
        await using var editor = await site.OpenAsync(site.A, name, document);
        await using var bob = await site.OpenAsync(site.B, "bob", document);
        await editor.EditAsync();
        await bob.ClickAsync("Edit");
        await Expect(bob.Banner).ToContainTextAsync(name);
        var list = await editor.OpenListTabAsync();
        await Expect(list.Locator("#documents")).ToContainTextAsync(name);

        foreach (var page in new[] { editor.Page, bob.Page, list })
        {
            await page.SetViewportSizeAsync(320, 700);
            (await page.Locator("html").EvaluateAsync<int>("html => html.scrollWidth - html.clientWidth")).ShouldBe(0, page.Url);
        }
    }

    [Fact]
    public async Task Viewer_is_warned_while_its_instance_is_stopped()
    {
        var document = await site.Database.AddAsync("some text");
        await using var bob = await site.OpenAsync(site.B, "bob", document);

        site.B.Pause();
        try
        {
            await Expect(bob.Banner).ToHaveTextAsync("The server is unavailable, so this page might be out of date.");
        }
        finally
        {
            site.B.Resume();
        }

        await Expect(bob.Banner).ToBeEmptyAsync();
    }

    [Fact]
    public async Task Messages_about_an_outage_disappear_when_the_server_recovers()
    {
        var document = await site.Database.AddAsync("some text");
        await using var bob = await site.OpenAsync(site.B, "bob", document);
        await bob.Page.RouteAsync("**/api/documents/**", route => route.FulfillAsync(new() { Status = 503 }));

        await bob.ClickAsync("Edit");
        await Expect(bob.Banner).ToHaveTextAsync("The server returned status 503. The server is unavailable, so this page might be out of date.");
        await bob.Page.UnrouteAllAsync();

        await Expect(bob.Banner).ToBeEmptyAsync();
    }

    [Fact]
    public async Task Successful_save_clears_the_warning_of_a_failed_heartbeat()
    {
        var document = await site.Database.AddAsync("some text");
        await using var ann = await StartEditAsync(document, "first");

        // The server still renews the lease, but no heartbeat can clear the warning.
        await ann.Page.RouteAsync("**/heartbeat", async route =>
        {
            await route.FetchAsync();
            await route.FulfillAsync(new() { Status = 503 });
        });
        await Expect(ann.Banner).ToContainTextAsync("The server is unavailable.");
        await ann.ClickAsync("Save");

        await Expect(ann.Page.Locator("main:has(#banner:empty) #editor")).ToHaveTextAsync("Saved.");
        await ann.Page.UnrouteAllAsync(new() { Behavior = UnrouteBehavior.IgnoreErrors });
    }

    [Fact]
    public async Task Address_with_a_trailing_slash_shows_the_document()
    {
        var document = await site.Database.AddAsync("some text");
        await using var bob = await site.OpenAsync(site.B, "bob", document);

        await bob.Page.GotoAsync($"/documents/{document}/");

        await Expect(bob.Stored).ToHaveTextAsync("some text");
        await Expect(bob.Page.Locator("#saved-by")).ToBeEmptyAsync();
    }

    [Fact]
    public async Task Page_of_a_missing_document_has_no_Edit_button()
    {
        await using var bob = await site.OpenAsync(site.B, "bob", await site.Database.AddAsync("some text"));

        await bob.Page.GotoAsync("/documents/99");

        await Expect(bob.Banner).ToHaveTextAsync("This document doesn't exist.");
        await Expect(bob.FindButton("Edit")).ToBeHiddenAsync();
    }

    [GeneratedRegex("it expires within [1-9] s, and you can then try again", RegexOptions.None, Timeout.Infinite)]
    private static partial Regex ExpirationAdvice();

    // The page polls every three seconds.
    [GeneratedRegex("it expires within [0-4] s", RegexOptions.None, Timeout.Infinite)]
    private static partial Regex ShortExpirationAdvice();

    private async Task<EditorPage> StartEditAsync(int document, string text)
    {
        var page = await site.OpenAsync(site.A, "ann", document);
        await page.EditAsync();
        await page.Draft.FillAsync(text);
        return page;
    }

    private static Task<bool> IsFreeAsync(EditorPage page, int document) =>
        page.Page.EvaluateAsync<bool>("async id => (await (await fetch(`/api/documents/${id}`)).json()).editor === null", document);
}
