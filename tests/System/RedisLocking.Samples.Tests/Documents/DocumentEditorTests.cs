using static Microsoft.Playwright.Assertions;

namespace RedisLocking.Samples.Tests.Documents;

/// <summary>Tests the document editor in browsers that connect to two instances.</summary>
[Collection(nameof(RealHeartbeats))]
[Extended]
public sealed class DocumentEditorTests(EditorSite site) : IClassFixture<EditorSite>
{
    [Fact]
    public async Task Edit_started_on_one_instance_is_renewed_and_saved_through_the_other()
    {
        var document = await site.Database.AddAsync("the first text");
        await using var ann = await site.OpenAsync(site.A, "ann", document);
        await ann.EditAsync();
        await Expect(ann.Draft).ToHaveValueAsync("the first text");
        await ann.Draft.FillAsync("<b>what Ann typed</b>");
        await ann.WaitForHeartbeatsAsync(4); // Four heartbeat intervals exceed the TTL.

        await ann.RouteToAsync(site.B);
        site.A.Pause(); // Ensures that the other instance responds.
        try
        {
            (await ann.SaveAsync()).ShouldBe(204);
            (await site.Database.ReadTextAsync(document)).ShouldBe("<b>what Ann typed</b>");
            await ann.WaitForHeartbeatsAsync(1); // The edit continues after the save.
            await ann.Draft.FillAsync("<b>what Ann typed then</b>");
            await ann.CloseAsync("Save and close");
        }
        finally
        {
            site.A.Resume();
        }

        await Expect(ann.Stored).ToHaveTextAsync("<b>what Ann typed then</b>");
        await Expect(ann.EditorStatus).ToBeEmptyAsync();
        (await site.Database.ReadTextAsync(document)).ShouldBe("<b>what Ann typed then</b>");
    }

    [Fact]
    public async Task Second_user_sees_the_editor_and_is_rejected_until_the_edit_is_canceled()
    {
        var document = await site.Database.AddAsync("some text");
        await using var ann = await site.OpenAsync(site.A, "ann", document);
        await using var bob = await site.OpenAsync(site.B, "bob", document);
        await ann.EditAsync();

        await Expect(bob.EditorStatus).ToHaveTextAsync("being edited by ann, for less than a minute");
        await bob.ClickAsync("Edit");
        await Expect(bob.Banner).ToHaveTextAsync("ann is editing this document.");
        await Expect(bob.Draft).ToBeHiddenAsync();
        await Expect(bob.FindButton("Take over")).ToBeHiddenAsync(); // Bob isn't an administrator.

        await ann.CloseAsync("Cancel");
        await Expect(ann.Draft).ToBeHiddenAsync();
        await Expect(bob.Banner).ToBeEmptyAsync();
        await bob.EditAsync();
    }

    [Fact]
    public async Task Editor_evicted_by_an_administrator_is_notified_and_keeps_the_draft()
    {
        var document = await site.Database.AddAsync("some text");
        await using var ann = await site.OpenAsync(site.A, "ann", document);
        await using var root = await site.OpenAsync(site.B, "root", document);
        await ann.EditAsync();
        await ann.Draft.FillAsync("what Ann typed");

        await root.ClickAsync("Take over");
        await Expect(root.Draft).ToBeFocusedAsync();
        await root.Draft.FillAsync("what the administrator typed");
        (await root.SaveAsync()).ShouldBe(204);

        await Expect(ann.Banner).ToContainTextAsync("You are no longer editing");
        await Expect(ann.Page.Locator("button.main:visible")).ToHaveTextAsync(["Edit again"]);
        await Expect(ann.Banner).ToContainTextAsync("Further changes aren't saved. What you typed is still on this page.");
        await Expect(ann.Draft).ToHaveValueAsync("what Ann typed");
        await Expect(ann.Stored).ToHaveTextAsync("what the administrator typed");
        (await site.Database.ReadTextAsync(document)).ShouldBe("what the administrator typed");

        await root.CloseAsync("Save and close");
        await ann.ClickAsync("Edit again");
        await Expect(ann.Draft).ToHaveValueAsync("what the administrator typed");
        await Expect(ann.KeptText).ToHaveTextAsync("what Ann typed");

        (await ann.RespondToDialogAsync(() => ann.Page.EvaluateAsync("() => location.reload()"), accept: false)).ShouldBe("beforeunload");
        await Expect(ann.KeptText).ToHaveTextAsync("what Ann typed");
        await ann.RespondToDialogAsync(() => ann.ClickAsync("Discard this text"), accept: true);
        await Expect(ann.KeptText).ToBeHiddenAsync();
    }

    [Fact]
    public async Task Page_whose_lease_expired_cannot_overwrite_a_newer_save()
    {
        var document = await site.Database.AddAsync("some text");
        await using var ann = await site.OpenAsync(site.A, "ann", document);
        await using var bob = await site.OpenAsync(site.B, "bob", document);
        await ann.EditAsync();
        await ann.Draft.FillAsync("what Ann typed");
        await Expect(bob.EditorStatus).ToContainTextAsync("being edited by ann");

        await ann.StopHeartbeatsAsync();
        await Expect(bob.EditorStatus).ToBeEmptyAsync(); // Ann's lease has expired.
        await bob.EditAsync();
        await bob.Draft.FillAsync("what Bob typed");
        await bob.CloseAsync("Save and close");

        (await ann.SaveAsync()).ShouldBe(410);
        await Expect(ann.Banner).ToContainTextAsync("You are no longer editing");
        await Expect(ann.Draft).ToHaveValueAsync("what Ann typed");
        await Expect(ann.Stored).ToHaveTextAsync("what Bob typed");
        (await site.Database.ReadTextAsync(document)).ShouldBe("what Bob typed");
    }
}
