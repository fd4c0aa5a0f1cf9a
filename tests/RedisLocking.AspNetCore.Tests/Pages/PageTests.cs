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
    public async Task Razor_page_opens_without_the_lock_and_submits_its_form_under_the_lock()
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
    public async Task Razor_page_acquires_its_lock_only_for_the_listed_HTTP_methods()
    {
        await using var app = await TestApp.StartAsync(app => app.MapRazorPages(), services: OnlyPages.Add("/Edit"));
        await using var held = await app.Locks.Mutex("edit:7").AcquireAsync(TimeSpan.Zero);

        (await app.Http.GetStringAsync("edit/7")).Trim().ShouldBe("shown");
        using var head = await app.Http.SendAsync(new HttpRequestMessage(HttpMethod.Head, "edit/7"));
        head.StatusCode.ShouldBe(HttpStatusCode.OK);
        using var rejected = await app.Http.PostAsync("edit/7", content: null);
        rejected.StatusCode.ShouldBe(HttpStatusCode.Conflict);
        using var saved = await app.Http.PostAsync("edit/8", content: null);
        (await saved.Content.ReadAsStringAsync()).Trim().ShouldBe("saved");
    }

    [Theory]
    [InlineData("/Wrong/Handler",
        "The handler HandlerModel.OnGet of the page '/Wrong/Handler' cannot have its own lock, and cannot disable the lock of the page. "
        + "Put [Locked] on the page model")]
    [InlineData("/Wrong/Template", "the route 'wrong/template' has no parameter of that name")]
    public async Task Startup_fails_if_a_Razor_page_has_an_invalid_lock(string page, string expectedError)
    {
        var failure = await Should.ThrowAsync<InvalidOperationException>(() => TestApp.StartAsync(app => app.MapRazorPages(), services: OnlyPages.Add(page)));

        failure.Message.ShouldContain(expectedError);
        failure.Message.ShouldContain(page);
    }
}
