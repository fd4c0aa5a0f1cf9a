using System.Net;
using Microsoft.AspNetCore.Builder;
using RedisLocking.AspNetCore.Tests.Browsers;
using RedisLocking.AspNetCore.Tests.Hosting;

namespace RedisLocking.AspNetCore.Tests.Pages;

/// <summary>Verifies that a Razor Page is displayed without its lock, and that its form is handled under the lock.</summary>
[Tier.Unit]
public sealed class PageTests(TestBrowser browser)
{
    [Fact]
    [Tier.System]
    public async Task A_person_opens_a_page_and_sends_its_form_under_the_lock()
    {
        await using var app = await TestApp.StartAsync(app => app.MapRazorPages(), services: OnlyPages.Add("/Team"), onKestrel: true);
        await using var held = await app.Locks.Mutex("team:blue").AcquireAsync(TimeSpan.Zero);

        await browser.VisitAsync(new Uri(app.Address, "team"), async page =>
        {
            (await page.Locator("output").TextContentAsync()).ShouldBe("nothing yet");

            await page.GetByLabel("Team").FillAsync("red");
            await page.GetByText("Join").ClickAsync();
            await page.GetByText("red under team:red").WaitForAsync();

            await page.GetByLabel("Team").FillAsync("blue");
            await page.GetByText("Join").ClickAsync();
            await page.GetByRole(Microsoft.Playwright.AriaRole.Heading, new() { Name = "Another request is being processed" }).WaitForAsync();
        });
    }

    [Fact]
    public async Task Only_the_methods_that_the_lock_names_take_it()
    {
        await using var app = await TestApp.StartAsync(app => app.MapRazorPages(), services: OnlyPages.Add("/Edit"));
        await using var held = await app.Locks.Mutex("edit:7").AcquireAsync(TimeSpan.Zero);

        (await app.Http.GetStringAsync("edit/7")).Trim().ShouldBe("shown");
        using var head = await app.Http.SendAsync(new HttpRequestMessage(HttpMethod.Head, "edit/7"));
        head.StatusCode.ShouldBe(HttpStatusCode.OK);
        using var refused = await app.Http.PostAsync("edit/7", null);
        refused.StatusCode.ShouldBe(HttpStatusCode.Conflict);
        using var saved = await app.Http.PostAsync("edit/8", null);
        (await saved.Content.ReadAsStringAsync()).Trim().ShouldBe("saved");
    }

    [Theory]
    [InlineData("/Wrong/Handler",
        "The handler HandlerModel.OnGet of the page '/Wrong/Handler' cannot have its own lock, and cannot disable the lock of the page. "
        + "Put [Locked] on the page model")]
    [InlineData("/Wrong/Template", "the route 'wrong/template' has no parameter of that name")]
    public async Task A_page_whose_lock_cannot_work_stops_the_start(string page, string mistake)
    {
        var failure = await Should.ThrowAsync<InvalidOperationException>(() => TestApp.StartAsync(app => app.MapRazorPages(), services: OnlyPages.Add(page)));

        failure.Message.ShouldContain(mistake);
        failure.Message.ShouldContain(page);
    }
}
