using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Playwright;
using RedisLocking.AspNetCore.Tests.Browsers;
using RedisLocking.AspNetCore.Tests.Hosting;

namespace RedisLocking.AspNetCore.Tests.Pages;

/// <summary>Verifies that a server-rendered Blazor page is locked in the same way as a Razor Page.</summary>
[Tier.System]
public sealed class BlazorFormTests(TestBrowser browser)
{
    [Fact]
    public async Task Blazor_page_opens_without_the_lock_and_submits_its_form_under_the_lock()
    {
        await using var app = await TestApp.StartAsync(
            app =>
            {
                app.UseAntiforgery();
                app.MapRazorComponents<Club>();
            },
            services: services => services.AddRazorComponents(),
            onKestrel: true);
        await using var held = await app.Locks.Mutex("club:chess").AcquireAsync(TimeSpan.Zero);

        await browser.VisitAsync(new Uri(app.Address, "club"), async page =>
        {
            (await page.Locator("output").TextContentAsync()).ShouldBe("nothing yet");

            await page.GetByLabel("Name").FillAsync("tennis");
            await page.GetByText("Join").ClickAsync();
            await page.GetByText("tennis under club:tennis").WaitForAsync();

            await page.GetByLabel("Name").FillAsync("chess");
            await page.GetByText("Join").ClickAsync();
            await page.GetByRole(AriaRole.Heading, new() { Name = "Another request is being processed" }).WaitForAsync();
        });
    }
}
